package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"namesrv/internal/testutil/platform"
)

func TestSyncDirAcceptsAFileSystemThatCannotSync(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs the /proc of Linux")
	}
	dir, err := os.Open("/proc/self")
	must(t, err)
	defer dir.Close()
	if dir.Sync() == nil {
		t.Fatal("/proc can sync a directory")
	}
	must(t, SyncDir(dir.Name()))
}

func TestSyncReportsAMissingFile(t *testing.T) {
	if err := Sync(filepath.Join(t.TempDir(), "missing")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Sync: %v", err)
	}
}

func TestMkdirAll(t *testing.T) {
	platform.NeedUnix(t, "symbolic links")
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("deep/sub", 0o700))
	must(t, os.Symlink("deep/sub", "link"))
	for _, path := range []string{"a/b/c/", "a/b", ".", "link/../new"} {
		must(t, MkdirAll(path, 0o700))
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			t.Errorf("%s is no directory: %v", path, err)
		}
	}
}
