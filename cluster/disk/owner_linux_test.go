package disk

import (
	"os"
	"testing"

	"namesrv/internal/util/files"
)

// TestOwnerWithoutALog has a volume that belongs to root. A log that root creates there must belong to the server's user.
func TestOwnerWithoutALog(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir := t.TempDir()
	closeDir(t, openDir(t, dir))
	if err := os.Chown(IdentityPath(dir), 10001, 10001); err != nil {
		t.Fatal(err)
	}
	if got, want := Owner(dir), files.OwnerOf(IdentityPath(dir)); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
