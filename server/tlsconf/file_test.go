package tlsconf

import (
	"os"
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
