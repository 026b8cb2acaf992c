//go:build long && linux

package power

import (
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// contents returns the text of each file on the disk by its path.
func (d *disk) contents() map[string]string {
	all := make(map[string]string)
	must(d.t, filepath.WalkDir(d.dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		all[strings.TrimPrefix(path, d.dir)] = string(text)
		return err
	}))
	return all
}

// checkSurvival cuts the power, and fails the test if that changes a file on the disk.
func checkSurvival(t *testing.T, d *disk, nodes ...*harness.Node) {
	t.Helper()
	before := d.contents()
	if len(before) == 0 {
		t.Fatal("nothing was written")
	}
	cutPower(t, nodes, d)
	if after := d.contents(); !maps.Equal(before, after) {
		t.Errorf("files have changed: %v before the power failure, %v after it", slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
	}
}

// TestFilesOfCommands promises that a file survives once its command has succeeded. This also holds in a directory that
// the user cannot read. Each command has its own disk, because on ext4 any later sync would store the file, too.
func TestFilesOfCommands(t *testing.T) {
	n := harness.StartNode(t, "n1")
	harness.Put(t, n.Client, "key", "value")
	for name, script := range map[string]string{
		"backup":      "namesrv snapshot save file",
		"export":      "namesrv kv export file",
		"secret":      "namesrv cluster secret file",
		"key":         "namesrv access key first --access-keys-file file",
		"CA":          "namesrv tls ca --dir new/folder",
		"certificate": "namesrv tls ca && namesrv tls cert n1",
	} {
		for access, mode := range map[string]fs.FileMode{"readable": 0o700, "unreadable": 0o300} {
			t.Run(name+", "+access, func(t *testing.T) {
				d := newDisk(t, t.TempDir())
				must(t, os.Chmod(d.dir, mode))
				run(t, "setpriv", "--bounding-set=-dac_override,-dac_read_search", // root then obeys the mode of the directory
					"env", "--chdir", d.dir, "PATH="+filepath.Dir(harness.Binary(t)), "NAMESRV_ADMIN=http://"+n.Admin, "/bin/sh", "-c", script)
				checkSurvival(t, d)
			})
		}
	}
}

// TestSettingsFile promises that a changed setting survives once the server has acknowledged it.
func TestSettingsFile(t *testing.T) {
	d := newDisk(t, t.TempDir())
	file := filepath.Join(d.dir, "namesrv.properties")
	must(t, os.WriteFile(file, []byte("# settings\n"), 0o644))
	d.remount()
	n := harness.StartNode(t, "n1", "-c", file)
	harness.MustCommand(t, n, "config", "set", "serverChannelMaxIdleTimeSeconds=177")
	harness.CheckWords(t, d.contents()["/namesrv.properties"], "serverChannelMaxIdleTimeSeconds=177")
	checkSurvival(t, d, n)
}

// TestTokenInANewDataDirectory promises that a token survives once the server has announced it. The client port is in
// use, so the server ends before it syncs anything else.
func TestTokenInANewDataDirectory(t *testing.T) {
	d := newDisk(t, t.TempDir())
	data := filepath.Join(d.dir, "new", "data")
	n := harness.PrepareNode(t, "n1", "--data-dir", data, "--admin-token-file", filepath.Join(data, "token"))
	taken, err := net.Listen("tcp", n.Client)
	must(t, err)
	defer taken.Close()
	harness.FailsToStart(t, n, "cannot listen")
	harness.CheckWords(t, harness.Log(t, n), "created a token")
	checkSurvival(t, d)
}
