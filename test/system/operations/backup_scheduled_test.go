//go:build system || long

package operations

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// awaitScheduledBackup waits for a backup that began after the call.
func awaitScheduledBackup(t *testing.T, n *harness.Node) {
	t.Helper()
	awaitMetricAbove(t, n, "namesrv_backup_last_success_timestamp_seconds", float64(time.Now().Unix()))
}

func awaitMetricAbove(t *testing.T, n *harness.Node, name string, limit float64) {
	t.Helper()
	harness.Eventually(t, time.Minute, name, func() error {
		value, err := n.Metric(t.Context(), name)
		if err == nil && value <= limit {
			err = fmt.Errorf("got %.0f, want more than %.0f", value, limit)
		}
		return err
	})
}

// TestScheduledBackupRestores loses a cluster, and restores it after its successor has rotated the same directory.
func TestScheduledBackupRestores(t *testing.T) {
	harness.Parallel(t)
	dir := t.TempDir()
	flags := []string{"--backup-dir", dir, "--backup-interval", "1s", "--backup-keep", "1"}
	lost := harness.StartCluster(t, flags...)
	fillWith(t, lost, 2, 20)
	want := equalTables(t, lost.Nodes...)
	awaitScheduledBackup(t, lost.Nodes[0])
	lost.Kill()
	saved, _ := filepath.Glob(filepath.Join(dir, "*Z.save"))
	if len(saved) == 0 {
		t.Fatal("no backup is left")
	}
	next := harness.StartCluster(t, flags...)
	awaitScheduledBackup(t, next.Nodes[0])
	awaitScheduledBackup(t, next.Nodes[0])
	harness.MustCommand(t, next.Nodes[0], "snapshot", "restore", saved[len(saved)-1], "--force")
	if got := equalTables(t, next.Nodes...); got != want {
		t.Errorf("digest %s after the restore, want %s", got, want)
	}
}

// TestScheduledBackupDiskFaults promises that a peer with a broken backup disk serves, reports it, and catches up.
func TestScheduledBackupDiskFaults(t *testing.T) {
	harness.Parallel(t)
	dir := t.TempDir()
	n := harness.PrepareNode(t, "n1", "--backup-dir", dir, "--backup-interval", "1s",
		"--backup-keep", "1000") // a rotation would free space on the full disk
	disk := harness.MountDiskAt(t, dir, 16)
	harness.Start(t, n)
	topics := fillWith(t, &harness.Cluster{Nodes: []*harness.Node{n}}, 1, 20)
	awaitScheduledBackup(t, n)
	for name, fault := range map[string]func() (func() error, error){"full": disk.Fill, "frozen": disk.Freeze} {
		undo, err := fault()
		harness.NeedFault(t, err)
		load := harness.StartRoutePoller(t, topics[0], "saved-b000", false, n.Client)
		awaitMetricAbove(t, n, "namesrv_backup_overdue", 0)
		harness.Put(t, n.Client, name, "kept")
		harness.AwaitReady(t, n)
		saved, _ := filepath.Glob(filepath.Join(dir, "*Z.save"))
		if len(saved) == 0 || inspect(t, saved[len(saved)-1]).Topics != len(topics) {
			t.Errorf("%s disk: no complete backup in %v", name, saved)
		}
		harness.NeedFault(t, undo())
		awaitScheduledBackup(t, n)
		load.Check(t, name)
	}
}

func TestScheduledBackupDoesNotBlockStartOrStop(t *testing.T) {
	harness.Parallel(t)
	dir := t.TempDir()
	n := harness.PrepareNode(t, "n1", "--backup-dir", dir, "--backup-interval", "1s")
	_, err := harness.MountDiskAt(t, dir, 16).Freeze()
	harness.NeedFault(t, err)
	harness.Start(t, n)
	awaitMetricAbove(t, n, "namesrv_backup_overdue", 0)
	harness.Put(t, n.Client, "frozen", "kept")
	harness.Signal(t, n, syscall.SIGTERM)
	// The kernel keeps the process until the disk thaws, so only the log shows the shutdown.
	harness.Eventually(t, time.Minute, "shutdown", func() error {
		return harness.Contains([]byte(harness.Log(t, n)), "namesrv: stopped")
	})
}

func TestScheduledBackupBadFlags(t *testing.T) {
	harness.Parallel(t)
	for _, flags := range [][]string{
		{"--backup-interval", "6"}, {"--backup-interval", "0s"}, {"--backup-keep", "0"}, {"--backup-keep", "all"},
		{"--backup-dir", "data"}, {"--backup-dir", "data/backups"},
	} {
		n := harness.PrepareNode(t, "n1")
		if flags[0] == "--backup-dir" {
			flags[1] = filepath.Join(n.Dir, flags[1])
		}
		n.AddFlags(flags...)
		harness.FailsToStart(t, n, flags...)
	}
}
