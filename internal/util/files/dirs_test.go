package files

import (
	"os"
	"path/filepath"
	"testing"

	"namesrv/internal/testutil/platform"
)

// A server may fall back to a temporary directory only if it is certain that it has no data.
func TestOnlyAnEmptyDirectoryIsKnownToHoldNoData(t *testing.T) {
	platform.NeedUnix(t, "symbolic links")
	root := t.TempDir()
	for _, dir := range []string{"empty", "volume/lost+found", "used/snapshots"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("unreadable", filepath.Join(root, "unreadable")); err != nil { // a loop, which even root cannot read
		t.Fatal(err)
	}
	if err := os.Symlink("nowhere", filepath.Join(root, "unmounted")); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]bool{
		"missing": true, "missing/raft": true, "empty": true, "volume": true,
		"used": false, "unreadable": false, "unmounted": false, "unmounted/raft": false,
	} {
		if got := IsKnownEmpty(filepath.Join(root, dir)); got != want {
			t.Errorf("%s: got %t, want %t", dir, got, want)
		}
	}
}
