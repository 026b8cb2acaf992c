//go:build system || long

package main

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestRollbackInPlace promises that upgraded peers can return to the previous release and keep their data directories,
// whatever they have done in between, as long as one member was never upgraded. That release also restores their backups.
// Like [TestRollingUpgrade], it does not run beside other tests.
func TestRollbackInPlace(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	previous := harness.ReleaseBinary(t, harness.PreviousCommit)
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
	upgraded := []*harness.Node{first, second}
	for _, n := range upgraded {
		upgrade(t, n, writers)
	}
	harness.MakeLeader(t, c, first)
	harness.AwaitReady(t, c.Nodes...)

	s = newScenario(t.Context(), second)
	t.Cleanup(s.close)
	if s.play("upgraded"); s.err != nil {
		t.Fatal(s.err)
	}
	master, renewed := restartMaster(t, s)
	harness.MustCommand(t, second, "kv", "delete", "rollback", "deleted")
	harness.MustCommand(t, second, "kv", "import", early)
	backup := filepath.Join(t.TempDir(), "upgraded.save")
	harness.MustCommand(t, second, "snapshot", "save", backup)

	// Too few former members are left to confirm the first removal, so the join has to.
	writers.SetServers(last.Client)
	harness.MakeLeader(t, c, last)
	second.Kill()
	harness.MustCommand(t, last, "cluster", "remove", "--yes", second.ID)
	harness.MustCommand(t, last, "cluster", "remove", "--yes", first.ID)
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

	for _, n := range upgraded {
		restartWith(t, previous, n, writers)
		awaitComparison(t, n)
	}
	writers.AwaitAck(t, time.Now())
	writers.Check(t, c.Nodes...)
	harness.AwaitVoters(t, first, c.Nodes...)
	checkSameResponses(t, c)
	for _, n := range c.Nodes {
		got := must(rocketmq.ElectedIn(harness.Query(t, n.Client, master.Info())))(t)
		if got.Master != master.ID || got.Epoch != renewed.Epoch {
			t.Errorf("%s has the election record %+v, want %+v", n.ID, got, renewed)
		}
	}

	restored := harness.PrepareNode(t, "restored")
	restored.SetBinary(previous)
	harness.Start(t, restored)
	harness.MustCommand(t, restored, "snapshot", "restore", backup, "--force", "--allow-open-access")
	for _, n := range append(c.Nodes, restored) {
		if kv := harness.KVList(t, n, "rollback"); !maps.Equal(kv, map[string]string{"deleted": "imported"}) {
			t.Errorf("%s has the entries %v", n.ID, kv)
		}
		if strings.Contains(harness.Log(t, n), "different tables") {
			t.Errorf("%s has reported different tables", n.ID)
		}
	}
}

// restartMaster sends the requests of a master's first and second start, and returns the record with its new epoch.
func restartMaster(t *testing.T, s *scenario) (rocketmq.GroupMember, rocketmq.Elected) {
	t.Helper()
	master := s.replica("rolled-back", 1, ownHost)
	s.join(ownHost, master)
	s.try(ownHost, master.Elect(false)) // the controller may already have elected it
	first := s.elected(master)

	s.must(thirdHost, master.Register())
	s.must(thirdHost, master.Heartbeat(first.Epoch, 100, 10*time.Minute))
	s.must(thirdHost, master.Elect(false))
	renewed := s.elected(master)
	if s.err != nil || renewed.Epoch <= first.Epoch {
		t.Fatalf("the record was %+v, and is %+v after the restart (%v)", first, renewed, s.err)
	}
	return master, renewed
}
