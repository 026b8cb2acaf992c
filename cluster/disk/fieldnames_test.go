package disk

import (
	"testing"

	"namesrv/internal/testutil/fieldnames"
)

// These types are stored in the data directory.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"identity": Identity{},
		"snapshot": snapshotMeta{},
	})
}
