package files

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/internal/testutil/platform"
)

// typeOf returns the file type at a path without following symbolic links.
func typeOf(t *testing.T, path string) fs.FileMode {
	t.Helper()
	found, err := os.Lstat(path)
	must(t, err)
	return found.Mode().Type()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReplaceRefusesOtherFiles(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	platform.Mkfifo(t, at("pipe"))
	must(t, os.Mkdir(at("directory"), 0o700))
	must(t, os.Symlink("pipe", at("link-to-pipe")))
	must(t, os.Symlink("loop", at("loop")))
	const notRegular = "give the name of a file"
	for name, want := range map[string]string{"pipe": notRegular, "directory": notRegular, "link-to-pipe": notRegular, "loop": "too many levels"} {
		t.Run(name, func(t *testing.T) {
			before := typeOf(t, at(name))
			if err := Replace(at(name), []byte("new"), 0o600); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Replace: %v", err)
			}
			if after := typeOf(t, at(name)); after != before {
				t.Errorf("its type was %v and is now %v", before, after)
			}
		})
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 4 {
		t.Errorf("files in the directory: %v, %v", left, err)
	}
}

func TestReplaceFollowsLinks(t *testing.T) {
	platform.NeedUnix(t, "symbolic links")
	tests := map[string]struct{ link, to, target string }{
		"to a file":               {"link", "file", "file"},
		"to a missing file":       {"link", "new", "new"},
		"to another link":         {"link", "second", "file"},
		"to a parent directory":   {"sub/link", "../file", "file"},
		"in a linked directory":   {"alias/link", "../new", "deep/new"},
		"with an absolute target": {"link", "/file", "file"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			at := func(name string) string { return filepath.Join(dir, name) }
			must(t, os.MkdirAll(at("deep/sub"), 0o700))
			must(t, os.Mkdir(at("sub"), 0o700))
			must(t, os.Symlink("deep/sub", at("alias")))
			must(t, os.WriteFile(at("file"), []byte("old"), 0o600))
			must(t, os.Symlink("file", at("second")))
			to := tc.to
			if strings.HasPrefix(to, "/") {
				to = dir + to
			}
			must(t, os.Symlink(to, at(tc.link)))
			must(t, Replace(at(tc.link), []byte("new"), 0o600))
			if typeOf(t, at(tc.link)) != fs.ModeSymlink {
				t.Error("the link was replaced")
			}
			if text, err := os.ReadFile(at(tc.target)); err != nil || string(text) != "new" {
				t.Errorf("%s contains %q, %v", tc.target, text, err)
			}
		})
	}
}

func TestReadHasALimit(t *testing.T) {
	platform.NeedUnix(t, "/dev/zero")
	if _, err := Read("/dev/zero", 100); err == nil || !strings.Contains(err.Error(), "/dev/zero: it has more than the limit of 100 bytes") {
		t.Errorf("an endless file: %v", err)
	}
}
