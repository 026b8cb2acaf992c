package server

import (
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/settings"
	"namesrv/server/config"
)

func TestUserWithoutAHomeGetsATemporaryDirectory(t *testing.T) {
	loaded, _ := settings.Load(settings.Source{})
	cfg := &config.Config{Settings: loaded, Storage: config.PersistentIfPossible}
	var log strings.Builder
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
	if warnAboutTempDir(cfg); !strings.Contains(log.String(), "would use a temporary data directory") {
		t.Errorf("--check logs %q", log.String())
	}
	remove, err := useTempDir(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer remove()
	if _, err := os.Stat(cfg.DataDir); err != nil || !strings.Contains(cfg.StorageProblem, "no home directory") {
		t.Errorf("directory: %v, problem: %q", err, cfg.StorageProblem)
	}
}
