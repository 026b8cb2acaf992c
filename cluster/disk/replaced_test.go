package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/testutil/platform"
)

// newVolume returns the directory of a stopped member.
func newVolume(t *testing.T) (path string, id Identity) {
	t.Helper()
	path = t.TempDir()
	d := openDir(t, path)
	defer closeDir(t, d)
	openedStore(t, d)
	if err := d.ChangeIdentity(func(id *Identity) { id.UUID = "on the volume" }); err != nil {
		t.Fatal(err)
	}
	return path, d.Identity()
}

func wantUntouched(t *testing.T, path string, id Identity) {
	t.Helper()
	got := ReadIdentity(path)
	if got.MemberID != id.MemberID || got.UUID != id.UUID || got.Removed || logSize(path) == 0 {
		t.Errorf("the volume has the identity %+v and a log of %d bytes", got, logSize(path))
	}
}

func TestNothingIsWrittenToALateVolume(t *testing.T) {
	platform.NeedUnix(t, "renaming a directory with open files")
	for name, hasLog := range map[string]bool{"waiting peer": false, "member": true} {
		t.Run(name, func(t *testing.T) {
			volume, id := newVolume(t)
			path := t.TempDir()
			d := openDir(t, path)
			defer closeDir(t, d)
			if hasLog {
				openedStore(t, d)
			}
			if err := errors.Join(os.Rename(path, filepath.Join(t.TempDir(), "hidden")), os.Rename(volume, path)); err != nil {
				t.Fatal(err)
			}
			if !hasLog {
				if _, err := d.OpenStore(storeConfig(t)); !errors.Is(err, ErrReplaced) {
					t.Errorf("OpenStore: %v, want ErrReplaced", err)
				}
			}
			if d.ChangeIdentity(func(id *Identity) { id.Removed = true }) == nil {
				t.Error("the identity was overwritten")
			}
			if d.SaveApplied(Position{Index: 1, Term: 1}) == nil {
				t.Error("the applied index was overwritten")
			}
			wantUntouched(t, path, id)
		})
	}
}

func TestSetAsideKeepsAnotherMembersData(t *testing.T) {
	path, id := newVolume(t)
	if err := SetAside(path, "n1-removed", nil, hclog.NewNullLogger()); !errors.Is(err, ErrReplaced) {
		t.Errorf("got %v, want ErrReplaced", err)
	}
	wantUntouched(t, path, id)
}
