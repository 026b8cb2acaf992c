package access

import (
	"testing"

	"namesrv/internal/testutil/fieldnames"
)

// Suggested policies are printed from this type, and then stored.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "yaml", map[string]any{
		"policy": Policy{},
	})
}
