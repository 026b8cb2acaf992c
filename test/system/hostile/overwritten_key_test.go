//go:build system || long

package hostile

import (
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestOverwrittenKey promises that memory and disk usage depend on the size of the stored data, and not on how often
// the data has changed. The test overwrites one large value many times. An entry in the Raft log can have up to 4 MiB.
// Therefore, the server must limit the total size of old entries, not only their number.
func TestOverwrittenKey(t *testing.T) {
	t.Setenv("GOMEMLIMIT", composeGoLimit)
	const maxDisk, maxMemory = 180, 500 // allowed disk and memory usage of each peer in MiB
	peers, writes := harness.ShortOrLong(1, 3), harness.ShortOrLong(80, 700)
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), peers)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	first := c.Nodes[0]
	overwriteKey(t, first, writes)
	for _, n := range c.Nodes {
		memory, disk := harness.PeakMemory(t, n), diskUsage(t, n.DataDir())/mib
		t.Logf("%s after %d writes: at most %d MiB of memory, %d MiB on disk", n.ID, writes, memory, disk)
		if memory > maxMemory || disk > maxDisk {
			t.Errorf("%s uses too much: want at most %d MiB of memory and %d MiB on disk", n.ID, maxMemory, maxDisk)
		}
	}
	c.Kill()
	begin := time.Now()
	harness.StartAll(t, c)
	t.Logf("restart of all peers: %v", harness.Since(begin))
	response := harness.Query(t, first.Client, rocketmq.GetKV("big", "key"))
	if value, want := response.Fields["value"], strconv.Itoa(writes-1)+" "; !strings.HasPrefix(value, want) {
		t.Errorf("after the restart the value begins with %.10q, want %q", value, want)
	}
	overwriteKey(t, first, 1)
}

// overwriteKey stores several values of 3 MB under the same key, one after the other. All values are different.
func overwriteKey(t *testing.T, n *harness.Node, times int) {
	t.Helper()
	conn, large := harness.Dial(t, n.Client), strings.Repeat("x", 3_000_000)
	for i := range times {
		harness.MustCall(t, conn, rocketmq.PutKV("big", "key", strconv.Itoa(i)+" "+large))
	}
}

// diskUsage returns the total size of all files in a folder, in bytes.
func diskUsage(t *testing.T, dir string) (total int) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			total += int(info.Size())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return total
}
