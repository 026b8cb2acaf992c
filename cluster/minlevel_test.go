package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
)

const upgradeStep = "stop all peers of that release, install the new one, and start them"

// upgradePastFloor restarts a node with a binary that knows level 11, and refuses peers below level 10.
func upgradePastFloor(t *testEnv, old *testNode) *testNode {
	t.Helper()
	old.Close()
	cfg, tn := knowing(t, old, 11)
	tn.applier.Floor = 10
	return open(t, cfg, tn)
}

func namesUpgradeStep(err error) bool {
	return err != nil && strings.Contains(err.Error(), upgradeStep)
}

// TestQuorumReachesMinLevel promises that a quorum raises an old cluster to the minimum level and no further, whether the
// third member is down or still runs its old binary. The first command waits for that level.
func TestQuorumReachesMinLevel(t *testing.T) {
	for name, isRunning := range map[string]bool{"down": false, "running": true} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := three(t)
			leader, rest := leaderOf(t, nodes...)
			propose(t, leader, "before")
			if !isRunning {
				leader.Close()
			}
			rest[0], rest[1] = upgradePastFloor(t, rest[0]), upgradePastFloor(t, rest[1])
			newLeader, _ := leaderOf(t, rest...)
			propose(t, rest[0], "level 10: first")
			term := newLeader.Status().Term
			if _, err := rest[1].Propose(soon(t), []byte("level 11: early")); !errors.Is(err, ErrTooNew) {
				t.Errorf("a command of level 11: %v, want ErrTooNew", err)
			}
			awaitLevel(t, 10, rest...)
			if isRunning {
				if _, err := leader.ReadIndex(soon(t)); !errors.Is(err, ErrNoLeader) {
					t.Errorf("a read at the old peer: %v, want ErrNoLeader", err)
				}
				if slices.Contains(leader.applier.All(), "level 10: first") {
					t.Error("the old peer has applied a command that it does not know")
				}
				if now := newLeader.Status(); now.Term != term {
					t.Errorf("the old peer has raised the term from %d to %d", term, now.Term)
				}
			}

			late := upgradePastFloor(t, leader)
			awaitLevel(t, 11, late, rest[0], rest[1])
			if all := late.applier.All(); !slices.Contains(all, "before") || !slices.Contains(all, "level 10: first") {
				t.Errorf("the last peer has applied %q", all)
			}
		}))
	}
}

// TestOldQuorumKeepsItsWrites promises that a peer that is upgraded too early stays out and says why, and that nothing
// that the old peers commit meanwhile is lost.
func TestOldQuorumKeepsItsWrites(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest := leaderOf(t, three(t)...)
		early := upgradePastFloor(t, rest[0])
		propose(t, leader, "meanwhile")
		eventually(t, "the upgraded peer names the step", func() bool {
			return strings.Contains(strings.Join(early.NotReady(), "\n"), upgradeStep)
		})
		if slices.Contains(early.applier.All(), "meanwhile") {
			t.Error("the upgraded peer follows an old leader")
		}

		leader.Close()
		second := upgradePastFloor(t, rest[1])
		leaderOf(t, early, second)
		propose(t, early, "level 10: after")
		if all := early.applier.All(); !slices.Contains(all, "meanwhile") {
			t.Errorf("applied %q", all)
		}
	})
}

// TestNoBootstrapBelowMinLevel promises that no cluster forms with an old peer, whichever peer would write the first entry.
func TestNoBootstrapBelowMinLevel(t *testing.T) {
	for old := range 3 {
		t.Run(fmt.Sprint("old peer ", old), simulated(func(t *testEnv) {
			cfgs, nodes := founders(t)
			for i, n := range nodes {
				if i != old {
					n.applier.Level, n.applier.Floor = 11, 10
				}
				open(t, cfgs[i], n)
			}
			for _, n := range nodes {
				eventually(t, n.cfg.NodeID+" names the step", func() bool {
					return slices.ContainsFunc(n.ExpectedPeers(), func(p ExpectedPeer) bool { return namesUpgradeStep(p.Problem) })
				})
				if uuid := n.Status().UUID; uuid != "" {
					t.Errorf("%s belongs to cluster %s", n.cfg.NodeID, uuid)
				}
			}
			nodes[old] = upgradePastFloor(t, nodes[old])
			waitFormed(t, nodes...)
		}))
	}
}

// TestNoJoinBelowMinLevel covers an old newcomer and an old cluster.
func TestNoJoinBelowMinLevel(t *testing.T) {
	for name, isClusterOld := range map[string]bool{"old newcomer": false, "old cluster": true} {
		t.Run(name, simulated(func(t *testEnv) {
			member := single(t)
			cfg, newcomer := testConfig(t, "n2", listen(t))
			if isClusterOld {
				newcomer.applier.Level, newcomer.applier.Floor = 11, 10
			} else {
				member = upgradePastFloor(t, member)
				awaitLevel(t, 11, member)
			}
			open(t, cfg, newcomer)
			_, err := member.Join(soon(t), api.JoinRequest{ID: "n2", Address: cfg.Advertise})
			if !errors.Is(err, ErrRefused) || !namesUpgradeStep(err) {
				t.Errorf("got %v, want a refusal with the upgrade step", err)
			}
			if uuid := newcomer.Status().UUID; uuid != "" {
				t.Errorf("the newcomer belongs to cluster %s", uuid)
			}
		}))
	}
}
