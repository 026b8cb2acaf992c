package server

import (
	"path/filepath"
	"testing"

	"namesrv/internal/util/sysio"
	"namesrv/server/config"
)

// TestRestartCheckNoticesAnotherDefaultDirectory covers a controllerStorePath that has been removed from the file.
func TestRestartCheckNoticesAnotherDefaultDirectory(t *testing.T) {
	cfg := newConfig(t, nil)
	cfg.NotGiven = []string{config.FlagDataDir}
	next := *cfg
	cfg.Reload = func() (*config.Config, error) { return new(next), nil }
	cfg.DataDir = cfg.SeparateDataDir()
	p, err := open(t.Context(), withDefaults(cfg), sysio.NewNames(t.Context(), nil))
	if err != nil {
		t.Fatal(err)
	}
	defer p.release()

	if err := p.checkNextStart(); err != nil {
		t.Errorf("the directory of a second server: %v", err)
	}
	next.DataDir = filepath.Join(t.TempDir(), "raft")
	if p.checkNextStart() == nil {
		t.Error("the server would start empty, but the check passes")
	}
}
