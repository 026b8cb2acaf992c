package cluster

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"namesrv/cluster/recovery"
	"namesrv/internal/util/sysio"
)

// addReplica adds a replica to a cluster whose members know replicas.
func addReplica(t *testEnv, at *testNode) *testNode {
	t.Helper()
	replica, request := newReplicaPeer(t, "r1")
	eventually(t, "the replica joins", func() bool {
		_, err := at.Join(soon(t), request)
		return err == nil
	})
	catchUp(t, replica)
	return replica
}

// threeAndReplica returns three voters, followed by a replica.
func threeAndReplica(t *testEnv) []*testNode {
	t.Helper()
	nodes := three(t)
	nodes = append(nodes, addReplica(t, nodes[0]))
	for _, n := range nodes {
		catchUp(t, n)
	}
	return nodes
}

// recoverNow stops a node and recovers it. An empty address stands for the previous one.
func recoverNow(t *testEnv, n *testNode, address string) {
	t.Helper()
	n.Close()
	time.Sleep(time.Millisecond) // snapshots are named after the time
	cfg := recoverConfig(n.cfg.DataDir)
	cfg.Advertise = address
	if _, err := recovery.Recover(cfg); err != nil {
		t.Fatal(err)
	}
}

// wantRefusedRecovery starts a recovered node, and checks that it retires.
func wantRefusedRecovery(t *testEnv, closed *testNode, options ...func(*Config)) {
	t.Helper()
	cfg, _ := configAt(t, closed.cfg.NodeID, closed)
	cfg.DataDir, cfg.Expect, cfg.Join = closed.cfg.DataDir, closed.cfg.Expect, closed.cfg.Join
	for _, apply := range options {
		apply(&cfg)
	}
	n, err := Open(cfg)
	if err == nil {
		n.Close()
	}
	if problem, ok := errors.AsType[*Error](err); !ok || problem.Reason != StillRunning || !errors.Is(err, ErrRetired) {
		t.Fatalf("start of the recovered peer: %v, want a refusal because its cluster still has a leader", err)
	}
}

func withoutJoin(cfg *Config) { cfg.Expect, cfg.Join = 0, nil }

func wantReplaced(t *testEnv, nodes ...*testNode) {
	t.Helper()
	for _, n := range nodes {
		select {
		case err := <-n.fatal:
			if problem, ok := errors.AsType[*Error](err); !ok || problem.Reason != Replaced {
				t.Errorf("%s has stopped for another reason: %v", n.cfg.NodeID, err)
			}
		case <-time.After(time.Minute):
			t.Errorf("%s keeps running beside the recovered cluster", n.cfg.NodeID)
		}
	}
}

func TestRecoveryCannotStopAClusterWithALeader(t *testing.T) {
	const voter, replica = 2, 3
	anotherName := func(cfg *Config) { cfg.Advertise = "alias:9875" }
	for name, tt := range map[string]struct {
		recovered, times int
		options          []func(*Config)
	}{
		"voter":                         {voter, 1, nil},
		"voter without --join":          {voter, 1, []func(*Config){withoutJoin}},
		"replica":                       {replica, 1, nil},
		"recovered twice":               {voter, 2, []func(*Config){withoutJoin}},
		"another name for same address": {voter, 1, []func(*Config){withoutJoin, anotherName}},
	} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := threeAndReplica(t)
			down := nodes[tt.recovered]
			others := slices.Delete(nodes, tt.recovered, tt.recovered+1)
			down.Close()
			leaderOf(t, others...)
			propose(t, others[0], "acknowledged")
			for range tt.times {
				recoverNow(t, down, "")
			}
			wantRefusedRecovery(t, down, tt.options...)
			keepServing(t, others...)
			powerOff(others)
			wantRefusedRecovery(t, down, tt.options...) // a supervisor keeps restarting it
		}))
	}
}

func TestRecoveryAwaitsARunningElection(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := powerOff(three(t))
		recoverNow(t, nodes[2], "")
		others := []*testNode{reopen(t, nodes[0]), reopen(t, nodes[1])}
		wantRefusedRecovery(t, nodes[2])
		keepServing(t, others...)
	})
}

func TestRecoveryAsksFormerReplicas(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := threeAndReplica(t)
		down, replica := nodes[2], nodes[3]
		recoverNow(t, down, "")
		for i, old := range powerOff(nodes[:2]) { // the voters move to addresses that the recovered peer does not know
			cfg, n := testConfig(t, old.cfg.NodeID, listen(t))
			cfg.DataDir, cfg.Join = old.cfg.DataDir, []string{replica.cfg.Advertise}
			if i > 0 {
				cfg.Join = append(cfg.Join, nodes[0].cfg.Advertise)
			}
			nodes[i] = open(t, cfg, n)
		}
		keepServing(t, replica)
		wantRefusedRecovery(t, down)
		keepServing(t, nodes[0], nodes[1], replica)
	})
}

func TestRecoveryAtAnAddressThatOnlyJoinLists(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, spare := three(t), newWaitingPeer(t, "spare", nil)
		spare.Close()
		nodes[0].Close()
		nodes[0].cfg.Expect, nodes[0].cfg.Join = 0, append(slices.Clone(nodes[0].cfg.Join), spare.cfg.Advertise)
		nodes[0] = reopen(t, nodes[0])
		recoverNow(t, nodes[2], spare.cfg.Advertise)
		keepServing(t, nodes[:2]...)
		nodes[2].cfg.Advertise = spare.cfg.Advertise
		wantRefusedRecovery(t, nodes[2], withoutJoin)
		keepServing(t, nodes[:2]...)
	})
}

// TestOldPeersIgnoreARecoveryThatHasNotServed delays the first start with an address that never responds.
func TestOldPeersIgnoreARecoveryThatHasNotServed(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, silent := three(t), listen(t)
		defer silent.Close()
		recoverNow(t, nodes[2], "")
		keepServing(t, nodes[:2]...)
		restarted := make(chan error, 1)
		time.AfterFunc(time.Second, func() {
			nodes[0].Close()
			restarted <- tryStart(t, nodes[0])
		})
		wantRefusedRecovery(t, nodes[2], func(cfg *Config) {
			cfg.Expect, cfg.Join, cfg.Profile = 0, []string{silent.Addr().String()}, WAN
		})
		if err := <-restarted; err != nil {
			t.Fatalf("an old peer that restarts meanwhile: %v", err)
		}
		keepServing(t, nodes[1])
	})
}

func TestRefusedRecoveryRejoinsEmpty(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		recoverNow(t, nodes[2], "")
		keepServing(t, nodes[:2]...)
		wantRefusedRecovery(t, nodes[2])
		if err := os.RemoveAll(nodes[2].cfg.DataDir); err != nil {
			t.Fatal(err)
		}
		nodes[2] = reopen(t, nodes[2])
		join(t, nodes[0], nodes[2], true)
		wantVoters(t, nodes[0], nodes...)
	})
}

func TestRefusedRecoveryCanBeRepeated(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		recoverNow(t, nodes[2], "")
		keepServing(t, nodes[:2]...)
		wantRefusedRecovery(t, nodes[2])
		recoverNow(t, nodes[2], "")
		wantRefusedRecovery(t, nodes[2], withoutJoin) // the old peers still run
		powerOff(nodes)
		recoverNow(t, nodes[2], "")
		keepServing(t, reopen(t, nodes[2]))
		wantRetired(t, nodes[:2]...)
	})
}

func TestRecoveryBesideSurvivorsWithoutALeader(t *testing.T) {
	for name, survivors := range map[string][]int{"replica": {3}, "minority": {1}, "minority and replica": {1, 3}} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := threeAndReplica(t)
			var running []*testNode
			for i, n := range nodes {
				if slices.Contains(survivors, i) {
					running = append(running, n)
				} else {
					n.Close()
				}
			}
			time.Sleep(5 * time.Second) // the survivors notice that the leader is gone
			recoverNow(t, nodes[0], "")
			keepServing(t, reopen(t, nodes[0]))
			wantReplaced(t, running...)
		}))
	}
}

func TestRecoveryBesideVotersThatCannotElect(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		fourth := newWaitingPeer(t, "n4", nil)
		join(t, nodes[0], fourth, false)
		wantVoters(t, nodes[0], append(slices.Clone(nodes), fourth)...)
		fourth.Close()
		recoverNow(t, nodes[0], "")
		time.Sleep(5 * time.Second) // the survivors notice that the quorum is gone
		keepServing(t, reopen(t, nodes[0]))
		wantReplaced(t, nodes[1:]...)
	})
}

// TestRecoveryOfTheOnlyVoter starts the recovered peer while its replica still takes it for the leader.
func TestRecoveryOfTheOnlyVoter(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := []*testNode{single(t)}
		replica := addReplica(t, nodes[0])
		recoverNow(t, nodes[0], "")
		keepServing(t, reopen(t, nodes[0]))
		wantReplaced(t, replica)
	})
}

func TestRepeatedRehearsalStarts(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		cfg, drill := testConfig(t, nodes[2].cfg.NodeID, listen(t))
		cfg.DataDir = nodes[2].cfg.DataDir
		recoverNow(t, nodes[2], cfg.Advertise)
		recoverNow(t, nodes[2], "")
		leaderOf(t, nodes[:2]...)
		keepServing(t, open(t, cfg, drill), nodes[0], nodes[1])
	})
}

func TestRehearsalMovesToTheOriginalAddress(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		cfg, drill := testConfig(t, nodes[2].cfg.NodeID, listen(t))
		cfg.DataDir = nodes[2].cfg.DataDir
		recoverNow(t, nodes[2], cfg.Advertise)
		keepServing(t, open(t, cfg, drill))
		second := newWaitingPeer(t, "n4", nil) // this ends the recovery, but not the rehearsal
		join(t, drill, second, false)
		wantVoters(t, drill, drill, second)
		drill.Close()
		wantRefusedRecovery(t, nodes[2], withoutJoin)
		keepServing(t, nodes[0], nodes[1])
	})
}

func TestGrownRehearsalReplacesALostCluster(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		cfg, drill := testConfig(t, nodes[2].cfg.NodeID, listen(t))
		cfg.DataDir = nodes[2].cfg.DataDir
		recoverNow(t, nodes[2], cfg.Advertise)
		keepServing(t, open(t, cfg, drill))
		second := newWaitingPeer(t, "n4", nil)
		join(t, drill, second, false)
		wantVoters(t, drill, drill, second)
		powerOff(nodes[:2])
		drill.Close()
		withoutJoin(&nodes[2].cfg)
		keepServing(t, reopen(t, nodes[2]), second)
	})
}

// TestRecoveryBehindALateProxy is taken for a rehearsal at first, because another host refuses its advertised address.
func TestRecoveryBehindALateProxy(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		recoverNow(t, nodes[2], "")
		keepServing(t, nodes[:2]...)
		cfg, recovered := configAt(t, nodes[2].cfg.NodeID, nodes[2])
		cfg.DataDir, cfg.Network = nodes[2].cfg.DataDir, lateProxy{t.host, cfg.Advertise, time.Now().Add(5 * time.Second)}
		select {
		case err := <-open(t, cfg, recovered).fatal:
			if !errors.Is(err, ErrRetired) {
				t.Errorf("it has stopped for another reason: %v", err)
			}
		case <-time.After(time.Minute):
			t.Error("it keeps running at its former address")
		}
		keepServing(t, nodes[:2]...)
	})
}

// lateProxy is a network on which another host refuses connections to one address until some time.
type lateProxy struct {
	sysio.Network
	addr   string
	starts time.Time
}

func (n lateProxy) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if addr == n.addr && time.Now().Before(n.starts) {
		return nil, &net.OpError{Op: "dial", Addr: &net.TCPAddr{IP: net.IPv4(192, 0, 2, 99)}, Err: sysio.ECONNREFUSED}
	}
	return n.Network.Dial(ctx, addr)
}

// TestRecoveryRightAfterTheVotersDied starts the recovered peer while a replica still names the dead leader.
func TestRecoveryRightAfterTheVotersDied(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := threeAndReplica(t)
		_, followers := leaderOf(t, nodes[:3]...)
		follower := followers[0]
		powerOff(nodes[:3])
		recoverNow(t, follower, "")
		keepServing(t, reopen(t, follower))
		wantReplaced(t, nodes[3])
	})
}

// TestInterruptedRecoveryIsCheckedAgain stops the first start while it waits for a minority, whose cluster heals later.
func TestInterruptedRecoveryIsCheckedAgain(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := powerOff(three(t))
		recoverNow(t, nodes[2], "")
		minority := reopen(t, nodes[0])
		cfg, _ := configAt(t, nodes[2].cfg.NodeID, nodes[2])
		cfg.DataDir, cfg.Interrupted = nodes[2].cfg.DataDir, func() error { return context.Canceled }
		if _, err := Open(cfg); !errors.Is(err, context.Canceled) {
			t.Fatalf("the interrupted start returned %v", err)
		}
		others := []*testNode{minority, reopen(t, nodes[1])}
		wantRefusedRecovery(t, nodes[2])
		keepServing(t, others...)
	})
}

// TestRecoveryWhoseNameResolvesToLoopback cannot reach itself at its advertised address, although the others can.
func TestRecoveryWhoseNameResolvesToLoopback(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		recoverNow(t, nodes[2], "")
		keepServing(t, nodes[:2]...)
		wantRefusedRecovery(t, nodes[2], func(cfg *Config) { cfg.Network = refusedOnLoopback{t.host, cfg.Advertise} })
	})
}

// refusedOnLoopback is a network on which one address leads to a closed loopback port.
type refusedOnLoopback struct {
	sysio.Network
	addr string
}

func (n refusedOnLoopback) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if addr == n.addr {
		return nil, &net.OpError{Op: "dial", Addr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, 1)}, Err: sysio.ECONNREFUSED}
	}
	return n.Network.Dial(ctx, addr)
}

// TestRecoveryBesideEmptyPeers follows the Kubernetes guide, in which all pods start together.
func TestRecoveryBesideEmptyPeers(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := powerOff(three(t))
		recoverNow(t, nodes[0], "")
		nodes[1], nodes[2] = startWithoutVolume(t, nodes[1]), startWithoutVolume(t, nodes[2])
		nodes[0] = reopen(t, nodes[0])
		keepServing(t, nodes[0])
		join(t, nodes[0], nodes[1], false)
		join(t, nodes[0], nodes[2], false)
		wantVoters(t, nodes[0], nodes...)
	})
}

func TestUndoARecovery(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		propose(t, nodes[1], "before")
		recoverNow(t, powerOff(nodes)[0], "")
		unwanted := reopen(t, nodes[0])
		propose(t, unwanted, "unwanted")
		wantRetired(t, nodes[1:]...)
		unwanted.Close()
		recoverNow(t, nodes[1], "")
		again := reopen(t, nodes[1])
		propose(t, again, "after")
		if got, want := again.applier.All(), []string{"init", "before", "after"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
