package server

import (
	"testing"

	"namesrv/internal/testutil/fieldnames"
)

// This type is stored in the data directory.
func TestFieldNames(t *testing.T) {
	fieldnames.Check(t, "json", map[string]any{
		"inputs": startupInputs{},
	})
}
