package doctor

import (
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/testutil/fieldnames"
)

// Peers send each other these reports.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"access": api.AccessPeer{},
		"report": reportWithTrend{},
	})
}
