//go:build long && linux

package power

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// reads returns how many read requests the disk has completed.
func (d *disk) reads() (count int) {
	stat, err := os.ReadFile(filepath.Join("/sys/block", filepath.Base(d.device()), "stat"))
	must(d.t, err)
	_, err = fmt.Sscan(string(stat), &count)
	must(d.t, err)
	return count
}

// TestColdStart promises that a peer reads a large log with few requests when nothing is in the page cache.
func TestColdStart(t *testing.T) {
	const (
		values, valueBytes = 3000, 10_000 // a little less than what causes a snapshot
		mostReads          = 1000         // five seconds for a disk with 200 reads a second
	)
	n := harness.PrepareNode(t, "n1")
	d := newDisk(t, n.DataDir())
	harness.Start(t, n)
	conn := harness.Dial(t, n.Client)
	for i := range values {
		harness.MustCall(t, conn, rocketmq.PutKV("ballast", fmt.Sprint(i%100), fmt.Sprint(i, strings.Repeat("x", valueBytes))))
	}
	harness.Put(t, n.Client, "last", "kept")
	cutPower(t, []*harness.Node{n}, d)
	log, err := os.Stat(filepath.Join(d.dir, "raft.db"))
	must(t, err)
	before := d.reads()
	harness.Start(t, n)
	harness.CheckKept(t, n, "last")
	reads := d.reads() - before
	t.Logf("%d reads for a log of %d MiB", reads, log.Size()>>20)
	if reads == 0 || reads > mostReads || log.Size() < values*valueBytes {
		t.Errorf("want 1 to %d reads, and a log with all values", mostReads)
	}
}
