package server

import (
	"io"

	"github.com/hashicorp/go-hclog"

	"namesrv/server/config"
)

// withDefaults returns a copy of cfg in which the optional outputs are set.
func withDefaults(cfg *config.Config) *config.Config {
	own := *cfg
	if own.Logger == nil {
		own.Logger = hclog.Default()
	}
	if own.Stdout == nil {
		own.Stdout = io.Discard
	}
	return &own
}
