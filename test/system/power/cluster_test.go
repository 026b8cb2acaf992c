//go:build long && linux

package power

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/test/system/harness"
)

// site is a cluster whose peers have their own disks and share one power supply.
type site struct {
	*harness.Cluster
	t     *testing.T
	disks []*disk
}

func prepareSite(t *testing.T) *site {
	s := &site{Cluster: harness.PrepareCluster(t), t: t}
	for _, n := range s.Nodes {
		s.disks = append(s.disks, newDisk(t, n.DataDir()))
	}
	return s
}

// startSite starts a cluster and clients that write to it.
func startSite(t *testing.T) (*site, *harness.Writers) {
	s := prepareSite(t)
	harness.StartAll(t, s.Cluster)
	w := harness.StartWriters(t, 4, s.Clients()...)
	w.AwaitAcks(t, 50)
	return s, w
}

func (s *site) cutPower() { cutPower(s.t, s.Nodes, s.disks...) }

// reboot cuts the power, and waits until all peers are ready again.
func (s *site) reboot() {
	s.cutPower()
	harness.StartAll(s.t, s.Cluster)
}

// check fails the test unless the cluster takes writes, and all peers have all acknowledged ones.
func (s *site) check(w *harness.Writers) {
	s.awaitWrites(w)
	w.Check(s.t, s.Nodes...)
}

// awaitWrites lets the clients write for half a second after the next acknowledged write.
func (s *site) awaitWrites(w *harness.Writers) {
	w.AwaitAck(s.t, time.Now())
	w.AwaitAck(s.t, time.Now().Add(500*time.Millisecond))
}

// startCommand runs a namesrv command in the background.
func (s *site) startCommand(at *harness.Node, args ...string) *process.Process {
	p, err := process.Start(process.Config{Path: harness.Binary(s.t), Args: append(args, "--admin", "http://"+at.Admin)})
	must(s.t, err)
	s.t.Cleanup(p.Kill)
	return p
}

// cutPowerDuring cuts the power, which also ends a command. It returns the exit code of this command.
func (s *site) cutPowerDuring(command *process.Process) int {
	s.cutPower()
	command.Kill()
	code, err := command.ExitCode(s.t.Context())
	must(s.t, err)
	return code
}

// awaitLogWrite returns as soon as a server writes to its Raft log, or a command has ended.
func awaitLogWrite(t *testing.T, n *harness.Node, command *process.Process) {
	changed := func() time.Time {
		info, err := os.Stat(filepath.Join(n.DataDir(), "raft.db"))
		must(t, err)
		return info.ModTime()
	}
	for before := changed(); changed().Equal(before); {
		select {
		case <-command.Done():
			return
		default:
		}
	}
}

// awaitFile returns as soon as the data directory of a server contains a file that matches a pattern. It does not
// pause, because the states that the tests want to hit last less than a millisecond.
func awaitFile(t *testing.T, n *harness.Node, pattern string) {
	t.Helper()
	for ctx := harness.Context(t, time.Minute); ctx.Err() == nil; {
		if found, _ := filepath.Glob(filepath.Join(n.DataDir(), pattern)); len(found) > 0 {
			return
		}
	}
	t.Fatalf("%s has no %s", n.ID, pattern)
}

// TestFirstStart promises that peers form their cluster without help if the power fails while they create their files.
func TestFirstStart(t *testing.T) {
	for _, file := range []string{"lock", "identity.json", "raft.db", "applied"} {
		for peer := range 3 { // one of them forms the cluster, and the others follow
			t.Run(fmt.Sprintf("%s of n%d", file, peer+1), func(t *testing.T) {
				s := prepareSite(t)
				for _, n := range s.Nodes {
					harness.Launch(t, n)
				}
				awaitFile(t, s.Nodes[peer], file)
				s.reboot()
				harness.Put(t, s.Nodes[peer].Client, "first", "kept")
				for _, n := range s.Nodes {
					harness.CheckKept(t, n, "first")
				}
			})
		}
	}
}

// TestUnderWrites promises that no acknowledged write is lost if all peers lose their power.
func TestUnderWrites(t *testing.T) {
	s, w := startSite(t)
	for range 5 {
		s.reboot()
		s.awaitWrites(w)
	}
	s.check(w)
}

// TestAfterAnElection promises that peers remember an election, so that no term has two leaders.
func TestAfterAnElection(t *testing.T) {
	s, w := startSite(t)
	for range 3 {
		old, others := harness.Leader(t, s.Cluster)
		old.Kill()
		leader, _ := harness.Leader(t, s.Cluster, old)
		before := harness.Metric(t, leader, harness.MetricTerm)
		cutPower(t, others, s.disks...)
		harness.StartAll(t, s.Cluster)
		leader, _ = harness.Leader(t, s.Cluster)
		if after := harness.Metric(t, leader, harness.MetricTerm); after <= before {
			t.Errorf("%s leads in term %v, and term %v had a leader before", leader.ID, after, before)
		}
		s.awaitWrites(w)
	}
	s.check(w)
}

// TestWhileASnapshotIsWritten promises that peers start with an unfinished snapshot, and with one that has just got its
// name.
func TestWhileASnapshotIsWritten(t *testing.T) {
	for name, pattern := range map[string]string{"unfinished": "snapshots/*.tmp/state.bin", "finished": "snapshots/*[0-9]"} {
		t.Run(name, func(t *testing.T) {
			s, w := startSite(t)
			leader, _ := harness.Leader(t, s.Cluster)
			ctx, stop := context.WithCancel(t.Context())
			var filling sync.WaitGroup
			defer filling.Wait()
			defer stop()
			filling.Go(func() { _ = harness.OutgrowLog(ctx, leader, 16) }) // stop ends it with an error
			awaitFile(t, leader, pattern)
			stop()
			s.reboot()
			s.check(w)
		})
	}
}

// TestWhileASnapshotIsReceived promises that a peer catches up if the power fails while it gets a snapshot from the
// leader, and just afterwards.
func TestWhileASnapshotIsReceived(t *testing.T) {
	s, w := startSite(t)
	leader, followers := harness.Leader(t, s.Cluster)
	behind := followers[0]
	behind.Kill()
	must(t, harness.OutgrowLog(harness.Context(t, 2*time.Minute), leader, 16))
	harness.Launch(t, behind)
	awaitFile(t, behind, "snapshots/*.tmp/state.bin")
	s.cutPower()
	for _, n := range s.Nodes {
		harness.Launch(t, n)
	}
	awaitFile(t, behind, "snapshots/*[0-9]")
	s.reboot()
	s.check(w)
}

// TestDuringARestore promises that all peers have the data from before a restore, or all have the backup. They have the
// backup if the command has succeeded.
func TestDuringARestore(t *testing.T) {
	s := prepareSite(t)
	harness.StartAll(t, s.Cluster)
	at, backup := s.Nodes[0], filepath.Join(t.TempDir(), "backup")
	fill := func(value string) {
		for i := range 30 {
			harness.Put(t, at.Client, fmt.Sprint("key", i), strings.Repeat(value, 20_000))
		}
	}
	fill("saved")
	saved := harness.KVList(t, at, harness.Namespace)
	harness.MustCommand(t, at, "snapshot", "save", backup)
	steps := len(s.Nodes) // the power fails when one of the peers writes its log, and in the last step after the command
	for step := range steps + 1 {
		fill("later")
		want := harness.KVList(t, at, harness.Namespace)
		p := s.startCommand(at, "snapshot", "restore", backup)
		if step < steps {
			awaitLogWrite(t, s.Nodes[step], p)
		} else {
			<-p.Done()
		}
		code := s.cutPowerDuring(p)
		harness.StartAll(t, s.Cluster)
		restored := maps.Equal(harness.KVList(t, at, harness.Namespace), saved)
		t.Logf("step %d: exit code %d, restored: %v", step, code, restored)
		if restored || code == 0 || step == steps {
			want = saved
		}
		for _, n := range s.Nodes {
			if !maps.Equal(harness.KVList(t, n, harness.Namespace), want) {
				t.Errorf("step %d: %s has other values", step, n.ID)
			}
		}
	}
}

// TestDuringAJoin promises that a new peer becomes a voter after a power failure. The operator repeats the command only
// if it has not succeeded.
func TestDuringAJoin(t *testing.T) {
	for _, moment := range []string{"raft.db", "applied", "success"} {
		t.Run(moment, func(t *testing.T) {
			s, w := startSite(t)
			n := harness.PrepareNode(t, "n4", "--bootstrap-expect", "0")
			s.Nodes, s.disks = append(s.Nodes, n), append(s.disks, newDisk(t, n.DataDir()))
			harness.Launch(t, n)
			_, err := n.Process().WaitLine(harness.Context(t, time.Minute), "namesrv cluster join")
			must(t, err)
			join := []string{"cluster", "join", n.ID, n.Peer}
			p := s.startCommand(s.Nodes[0], join...)
			if moment == "success" {
				<-p.Done()
			} else {
				awaitFile(t, n, moment)
			}
			code := s.cutPowerDuring(p)
			harness.Launch(t, n)
			harness.StartAll(t, &harness.Cluster{Nodes: s.Nodes[:3]})
			if code != 0 && moment != "success" {
				harness.MustCommand(t, s.Nodes[0], join...)
			}
			harness.AwaitVoters(t, s.Nodes[0], s.Nodes...)
			harness.AwaitReady(t, n)
			s.check(w)
		})
	}
}
