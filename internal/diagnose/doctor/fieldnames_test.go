package doctor

import (
	"testing"

	"namesrv/internal/access"
	"namesrv/internal/testutil/fieldnames"
)

// Peers send each other these reports.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"access": access.Peer{},
		"report": reportWithTrend{},
	})
}
