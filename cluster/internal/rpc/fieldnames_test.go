package rpc

import (
	"testing"

	"namesrv/cluster/internal/errs"
	"namesrv/internal/testutil/fieldnames"
)

// Peers send each other refusals with this type.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"refusal": errs.Error{},
	})
}
