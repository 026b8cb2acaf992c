package members

import (
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/testutil/fieldnames"
)

// Peers forward membership changes to the leader with these types.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"request":  Request{},
		"response": api.Change{},
	})
}
