package members

import (
	"testing"

	"namesrv/internal/membership"
	"namesrv/internal/testutil/fieldnames"
)

// Peers forward membership changes to the leader with these types.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"request":  Request{},
		"response": membership.Change{},
	})
}
