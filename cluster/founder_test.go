package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
)

// lateFounder forms a cluster whose third founder is down before it has entered. It also returns a copy of that founder's
// directory.
func lateFounder(t *testEnv) (running []*testNode, late *testNode, before string) {
	t.Helper()
	cfgs, nodes := founders(t)
	late = open(t, cfgs[2], nodes[2])
	second := open(t, cfgs[1], nodes[1])
	time.Sleep(100 * time.Millisecond) // so that the others are between two checks when the first one bootstraps
	first := open(t, cfgs[0], nodes[0])
	eventually(t, "the bootstrap", func() bool { return first.Status().UUID != "" })
	late.Close()
	if late.Status().UUID != "" {
		t.Fatal("the founder is not late")
	}
	before = filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(before, os.DirFS(late.cfg.DataDir)); err != nil {
		t.Fatal(err)
	}
	waitFormed(t, first, second)
	propose(t, first, "without the late founder")
	return []*testNode{first, second}, late, before
}

// wantOutside checks that a peer stays out of its cluster for the given cause.
func wantOutside(t *testEnv, n *testNode, cause string) {
	t.Helper()
	time.Sleep(time.Minute)
	if n.Status().UUID != "" {
		t.Fatal("the peer has entered with an empty log")
	}
	if got := problemAt(n); !strings.Contains(got, cause) {
		t.Errorf("problem %q, want %q", got, cause)
	}
}

func TestLateFounderEntersByItself(t *testing.T) {
	simulate(t, func(t *testEnv) {
		_, late, _ := lateFounder(t)
		late = reopen(t, late)
		waitFormed(t, late)
		propose(t, late, "after")
	})
}

func TestLateFounderEntersOnceThereIsALeader(t *testing.T) {
	simulate(t, func(t *testEnv) {
		running, late, _ := lateFounder(t)
		running[1].Close()
		eventually(t, "no leader", func() bool { return running[0].state.Leader() == "" })
		late = reopen(t, late)
		wantOutside(t, late, "has no leader")
		reopen(t, running[1])
		waitFormed(t, late)
	})
}

// TestVolumeFromBeforeTheBootstrap promises that such a volume does not help to elect a voter that is missing a write, even
// if that voter has never seen the member run, and that a replacement brings it back.
func TestVolumeFromBeforeTheBootstrap(t *testing.T) {
	simulate(t, func(t *testEnv) {
		running, reverted, before := lateFounder(t)
		leader, rest := leaderOf(t, running...)
		rest[0].Close()
		reverted = reopen(t, reverted)
		waitFormed(t, reverted)
		eventually(t, "its announcement", func() bool { return leader.Node.applier.Now().Peers[reverted.MemberID()] != nil })
		propose(t, leader, "acknowledged")
		leader.Close()
		reverted.Close()

		reverted.cfg.DataDir = before
		behind := reopen(t, rest[0])
		reverted = reopen(t, reverted)
		wantOutside(t, reverted, "has no leader")
		leader = reopen(t, leader)
		wantOutside(t, reverted, "from before the bootstrap")

		replace, lost := reverted.LostDirectory(soon(t))
		if want := (api.JoinRequest{ID: "n3", Address: reverted.cfg.Advertise, Replace: true}); !lost || replace != want {
			t.Fatalf("lost %t, advice %+v", lost, replace)
		}
		if _, err := leader.Join(soon(t), replace); err != nil {
			t.Fatal(err)
		}
		wantVoters(t, leader, leader, behind, reverted)
		for _, n := range []*testNode{leader, behind, reverted} {
			if catchUp(t, n); !slices.Contains(n.applier.All(), "acknowledged") {
				t.Errorf("%s has lost a write", n.cfg.NodeID)
			}
		}
	})
}
