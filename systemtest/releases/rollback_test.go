//go:build system || long

package main

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// TestRollbackInPlace promises that a fully upgraded cluster can return to 1.6.0 with its data directories, whatever it
// has done in between, and that 1.6.0 restores its backups. Like [TestRollingUpgrade], it does not run beside other tests.
func TestRollbackInPlace(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	previous := harness.ReleaseBinary(t, "a9b7ed0c")
	c := must(harness.NewCluster(previous, t.TempDir(), 3, "--on-removed", "wait"))(t)
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	first, second, last := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	s := newScenario(t.Context(), last)
	s.begin() // before the writers start, because it restores a backup
	if s.close(); s.err != nil {
		t.Fatal(s.err)
	}
	early := filepath.Join(t.TempDir(), "early.save") // an import takes one write per key, and the writers add thousands
	harness.MustCommand(t, last, "kv", "put", "rollback", "deleted", "imported")
	harness.MustCommand(t, last, "snapshot", "save", early)
	writers := harness.StartWriters(t, 1, c.Clients()...)
	for _, n := range c.Nodes {
		upgrade(t, n, writers)
	}

	s = newScenario(t.Context(), last)
	t.Cleanup(s.close)
	if s.play("upgraded"); s.err != nil {
		t.Fatal(s.err)
	}
	harness.MustCommand(t, last, "kv", "delete", "rollback", "deleted")
	harness.MustCommand(t, last, "kv", "import", early)
	backup := filepath.Join(t.TempDir(), "upgraded.save")
	harness.MustCommand(t, last, "snapshot", "save", backup)

	// Too few former members are left to confirm the first removal, so the join has to.
	writers.SetServers(last.Client)
	harness.MakeLeader(t, c, last)
	second.Kill()
	harness.MustCommand(t, last, "cluster", "remove", second.ID)
	harness.MustCommand(t, last, "cluster", "remove", first.ID)
	harness.Launch(t, second)
	for _, n := range []*harness.Node{second, first} {
		harness.Eventually(t, time.Minute, n.ID+" knows of its removal", func() error {
			_, _, stderr := harness.Command(t, n, "status")
			return harness.Contains([]byte(stderr), "was removed")
		})
		harness.MustCommand(t, last, "cluster", "join", n.ID, n.Peer)
	}
	harness.AwaitReady(t, c.Nodes...)
	writers.SetServers(c.Clients()...)

	for _, n := range c.Nodes {
		restartWith(t, previous, n, writers)
		awaitComparison(t, n)
	}
	writers.AwaitAck(t, time.Now())
	writers.Check(t, c.Nodes...)
	harness.AwaitVoters(t, first, c.Nodes...)
	checkSameAnswers(t, c)

	restored := harness.PrepareNode(t, "restored")
	restored.SetBinary(previous)
	harness.Start(t, restored)
	harness.MustCommand(t, restored, "snapshot", "restore", backup, "--force")
	for _, n := range append(c.Nodes, restored) {
		if kv := harness.KVList(t, n, "rollback"); !maps.Equal(kv, map[string]string{"deleted": "imported"}) {
			t.Errorf("%s has the entries %v", n.ID, kv)
		}
		if strings.Contains(harness.Log(t, n), "different tables") {
			t.Errorf("%s has reported different tables", n.ID)
		}
	}
}
