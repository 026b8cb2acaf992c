//go:build system || long

package hostile

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// TestDataDirIsPrivate promises that other users cannot read the data directory, even if it existed before the first
// start. In that case, the server corrects the permissions and logs this once.
func TestDataDirIsPrivate(t *testing.T) {
	n := harness.PrepareNode(t, "n1")
	if err := os.Mkdir(n.DataDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		harness.Start(t, n)
		checkModes(t, n.DataDir())
		n.Stop()
	}
	if lines := linesWith(harness.Log(t, n), "the data directory was open to other users"); len(lines) != 1 {
		t.Errorf("logged %d times, want once: %q", len(lines), lines)
	}
}

// checkModes checks that only the owner has access to the files in a data directory.
func checkModes(t *testing.T, dir string) {
	t.Helper()
	for path, want := range map[string]fs.FileMode{"": 0o700, "snapshots": 0o700, "identity.json": 0o600, "raft.db": 0o600} {
		info, err := os.Stat(filepath.Join(dir, path))
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode().Perm() != want {
			t.Errorf("mode of %s is %v, want %v", filepath.Join(dir, path), info.Mode().Perm(), want)
		}
	}
}

// TestDataDirOfAnotherUser promises that a server can use a data directory that belongs to another user, if the group
// of the directory may write to it. Kubernetes mounts such a directory for a pod with an fsGroup. The server warns
// only if everybody may replace its files, and the directory is no mounted volume.
func TestDataDirOfAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		harness.NeedFault(t, fmt.Errorf("%w: starting a server as another user needs root", harness.ErrUnable))
	}
	for _, tc := range []struct {
		mode     string
		mounted  bool
		warnings int
	}{{"2775", false, 0}, {"2777", true, 0}, {"2777", false, 1}} {
		t.Run(fmt.Sprintf("%s mounted=%t", tc.mode, tc.mounted), func(t *testing.T) {
			lines := linesWith(logInDirOfRoot(t, tc.mode, tc.mounted), "other users may look into the data directory")
			if len(lines) != tc.warnings || len(lines) > 0 && !strings.Contains(lines[0], "[WARN]") {
				t.Errorf("want %d warnings, got %q", tc.warnings, lines)
			}
		})
	}
}

// logInDirOfRoot runs a server as an ordinary user in a data directory that belongs to root, and returns its log.
func logInDirOfRoot(t *testing.T, mode string, mounted bool) string {
	const group = "10001"
	volume, err := os.MkdirTemp("", "namesrv-volume-") // not t.TempDir, because other users cannot access that folder
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(volume) })
	binary, data := filepath.Join(volume, "namesrv"), filepath.Join(volume, "data")
	script := "chmod 755 " + volume + " && cp " + harness.Binary(t) + " " + binary + " && install -d -o root -g " + group + " -m " + mode + " " + data
	if out, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	mount := ""
	if mounted { // in a mount namespace that ends with the server
		mount = `unshare --mount sh -c 'mount --bind "$HOME" "$HOME" && exec "$@"' sh `
	}
	script = "#!/bin/sh\nHOME=" + data + " exec " + mount + "setpriv --reuid " + group + " --regid " + group + " --clear-groups " + binary + " \"$@\"\n"
	enter := harness.WriteProgram(t, "enter", script)
	n, err := harness.NewNode(enter, "n1", t.TempDir(), "--data-dir", data)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, n)
	harness.Start(t, n)
	harness.Put(t, n.Client, "key", "value")
	return harness.Log(t, n)
}
