package cluster

import (
	"errors"
	"testing"
	"time"

	"namesrv/cluster/recovery"
)

func recoverAll(t *testEnv, nodes ...*testNode) []*testNode {
	t.Helper()
	time.Sleep(time.Second) // snapshots are named after the time
	for _, n := range powerOff(nodes) {
		if _, err := recovery.Recover(recoverConfig(n.cfg.DataDir)); err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

// tryStart starts a closed node, and returns the error of Open.
func tryStart(t *testEnv, closed *testNode) error {
	cfg, _ := configAt(t, closed.cfg.NodeID, closed)
	cfg.DataDir, cfg.Expect, cfg.Join = closed.cfg.DataDir, closed.cfg.Expect, closed.cfg.Join
	n, err := Open(cfg)
	t.Logf("start %s: %v", cfg.NodeID, err)
	if err == nil {
		t.Cleanup(func() { n.Close() })
	}
	return err
}

func wantRetired(t *testEnv, closed ...*testNode) {
	t.Helper()
	for _, n := range closed {
		if err := tryStart(t, n); !errors.Is(err, ErrRetired) {
			t.Fatalf("%s: %v, want ErrRetired", n.cfg.NodeID, err)
		}
	}
}

// keepServing checks that nodes still commit writes after several rounds of discovery.
func keepServing(t *testEnv, nodes ...*testNode) {
	t.Helper()
	time.Sleep(12 * time.Second)
	for _, n := range nodes {
		propose(t, n, "x")
	}
}

func removeMember(t *testEnv, at, n *testNode) {
	t.Helper()
	eventually(t, "the member is removed", func() bool {
		_, _ = at.Remove(soon(t), n.MemberID(), true)
		return !at.Node.applier.Now().Conf.Members.Has(n.MemberID())
	})
}

func TestSecondRecoveryRefusesToStart(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := recoverAll(t, three(t)...)
		recoverAll(t, nodes[2]) // repeating the command does not hide the common origin
		first := reopen(t, nodes[0])
		keepServing(t, first)
		wantRetired(t, nodes[1:]...)
		keepServing(t, first)
		first.Close()
		wantRetired(t, nodes[1:]...) // a supervisor keeps restarting them
		keepServing(t, reopen(t, recoverAll(t, nodes[1])[0]))
	})
}

func TestRecoveriesStartTogether(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := recoverAll(t, three(t)...)
		refused := make(chan *testNode)
		for _, n := range nodes {
			go func() {
				if tryStart(t, n) == nil {
					n = nil
				}
				refused <- n
			}()
		}
		running := 0
		for _, n := range []*testNode{<-refused, <-refused, <-refused} {
			if n == nil || tryStart(t, n) == nil {
				running++
			}
		}
		if running != 1 {
			t.Errorf("%d clusters are running, want 1", running)
		}
	})
}

func TestRecoveryThatHasServedNeverYields(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := recoverAll(t, three(t)...)[:2]
		for _, n := range nodes {
			n = reopen(t, n)
			keepServing(t, n)
			n.Close()
		}
		nodes[1] = reopen(t, nodes[1])
		for _, i := range []int{0, 1, 1, 0} {
			nodes[i].Close()
			nodes[i] = reopen(t, nodes[i])
			keepServing(t, nodes...)
		}
		wantRivals(t, nodes[0], nodes[1])
		nodes[1].Close()
		eventually(t, "the rival is forgotten", func() bool { return len(nodes[0].RivalClusters()) == 0 })
	})
}

func TestSiteStopsAfterRecoveryOfPeerRemovedWhileDown(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		nodes[2].Close()
		removeMember(t, nodes[0], nodes[2])
		survivor := reopen(t, recoverAll(t, powerOff(nodes)[2])[0])
		wantRetired(t, nodes[:2]...)
		keepServing(t, survivor)
	})
}

func TestUnlistedRecoveriesKeepRunning(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := recoverAll(t, recoverAll(t, three(t)...)...)
		for i, n := range nodes {
			n.cfg.Expect, n.cfg.Join = 0, nil
			nodes[i] = reopen(t, n)
		}
		keepServing(t, nodes...)
		wantRivals(t, nodes[0], nodes[1]) // they are still at the addresses that brokers use
	})
}

func TestRecoveredRemovedPeerIsARival(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		removeMember(t, nodes[0], nodes[2])
		<-nodes[2].fatal
		nodes[2] = reopen(t, recoverAll(t, nodes[2])[0])
		keepServing(t, nodes...)
		wantRivals(t, nodes[0], nodes[2])
	})
}

func TestRehearsalOfRecoveredClusterIsNoRival(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := powerOff(three(t))
		original, other := reopen(t, recoverAll(t, nodes[0])[0]), newWaitingPeer(t, "n4", nil)
		foreignAt(t, nodes[2])
		keepServing(t, original)
		join(t, original, other, false)
		catchUp(t, other)
		cfg, drill := testConfig(t, "n4", listen(t))
		cfg.DataDir = recoverAll(t, other)[0].cfg.DataDir
		keepServing(t, open(t, cfg, drill))
		for _, n := range []*testNode{original, drill} {
			if rivals := n.RivalClusters(); len(rivals) > 0 {
				t.Errorf("%s reports %v", n.cfg.NodeID, rivals)
			}
		}
	})
}

func wantRivals(t *testEnv, a, b *testNode) {
	t.Helper()
	if a.RivalClusters()[b.cfg.Advertise] != b.UUID() || b.RivalClusters()[a.cfg.Advertise] != a.UUID() {
		t.Errorf("rivals: %v and %v, want each other", a.RivalClusters(), b.RivalClusters())
	}
}

func TestPeerThatJoinedARecoveryRefusesASecondOne(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := recoverAll(t, three(t)...)
		first, added := reopen(t, nodes[0]), newWaitingPeer(t, "n4", nil)
		keepServing(t, first)
		join(t, first, added, false)
		catchUp(t, added)
		nodes[1].cfg.Expect, nodes[1].cfg.Join = 0, []string{added.cfg.Advertise} // it must know the common origin too
		wantRetired(t, nodes[1])
	})
}
