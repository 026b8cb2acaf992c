package tlsconf

import (
	"os"
	"path/filepath"
	"testing"

	"namesrv/internal/testutil/platform"
)

// TestDevicesCountAsPipes covers settings typed at a terminal. Reading them again would block the start.
func TestDevicesCountAsPipes(t *testing.T) {
	platform.NeedUnix(t, "device files")
	for path, want := range map[string]bool{"/dev/zero": true, os.DevNull: false, "file.go": false} {
		cfg := configWith(t, "")
		cfg.ConfigFile = path
		if got := NamesPipe(cfg); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}

// TestKVFileCountsOnlyBeforeBootstrap promises that a new peer reads a pipe only once, and that a member never touches the file.
func TestKVFileCountsOnlyBeforeBootstrap(t *testing.T) {
	platform.NeedUnix(t, "device files")
	cfg := configWith(t, "kvConfigPath=/dev/zero")
	cfg.DataDir = t.TempDir()
	if !NamesPipe(cfg) {
		t.Error("a new peer would read the pipe again")
	}
	identity := `{"format":2,"node_id":"n","member_id":"n/1","cluster_uuid":"c"}`
	if err := os.WriteFile(filepath.Join(cfg.DataDir, "identity.json"), []byte(identity), 0o600); err != nil {
		t.Fatal(err)
	}
	if NamesPipe(cfg) {
		t.Error("a member looks at the file")
	}
}
