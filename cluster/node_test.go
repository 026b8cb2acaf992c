package cluster

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster/internal/timing"

	"github.com/google/go-cmp/cmp"
)

func TestSingleKeepsWhatItAcknowledged(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		propose(t, n, "a")
		eventually(t, "the only voter knows that it is the only member", n.IsSoleMember)
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		n = reopen(t, n)
		catchUp(t, n)
		if diff := cmp.Diff([]string{"init", "a"}, n.applier.All()); diff != "" {
			t.Error(diff)
		}
	})
}

func TestLoneVoterDoesNotWaitForAnElectionTimeout(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		n.Close()
		n.cfg.Profile = WAN // an election timeout takes five seconds
		began := time.Now()
		n = reopen(t, n)
		leaderOf(t, n)
		if took := time.Since(began); took >= WAN.Election {
			t.Errorf("leading after %v", took)
		}
	})
}

func TestThreeFormOneCluster(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		uuid := nodes[0].Status().UUID
		for _, n := range nodes {
			if st := n.Status(); st.UUID != uuid || st.Voters != 3 {
				t.Errorf("%s: %+v", n.cfg.NodeID, st)
			}
		}
		for i, n := range nodes {
			propose(t, n, fmt.Sprint("c", i))
			for _, other := range nodes {
				if _, err := other.ReadIndex(soon(t)); err != nil {
					t.Fatal(err)
				}
				if !slices.Contains(other.applier.All(), fmt.Sprint("c", i)) {
					t.Errorf("ReadIndex of %s returned without what %s had acknowledged", other.cfg.NodeID, n.cfg.NodeID)
				}
			}
		}
		eventually(t, "every member announced its addresses", func() bool {
			ms, err := nodes[2].Members(soon(t))
			return err == nil && !slices.ContainsFunc(ms, func(m api.Member) bool { return m.Client == "" || !m.Reachable || !m.Voter })
		})
	})
}

func TestReadIndexRenewsAtTheLeader(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		leader.renewer.refuse = []string{"gone"}
		for key, want := range map[string]bool{"here": false, "gone": true} {
			expiring, err := rest[0].ReadIndex(soon(t), key)
			if err != nil {
				t.Fatal(err)
			}
			if expiring != want {
				t.Errorf("Confirm(%s): expiring=%v, want %v", key, expiring, want)
			}
		}
		leader.renewer.mu.Lock()
		defer leader.renewer.mu.Unlock()
		got := leader.renewer.renewed
		slices.Sort(got)
		if diff := cmp.Diff([]string{"gone", "here"}, slices.Compact(got)); diff != "" {
			t.Error(diff)
		}
	})
}

func TestLeaderLostAndFollowerBack(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		propose(t, rest[0], "before")
		leader.Close()
		leaderOf(t, rest...) // wait for the new leader, because the outcome of a command can be unknown during an election
		for _, n := range rest {
			eventually(t, "the new leader is known", func() bool { return n.Status().Leader != "" && n.Status().Leader != leader.cfg.NodeID })
		}
		propose(t, rest[0], "without")
		propose(t, rest[1], "without too")
		back := reopen(t, leader)
		catchUp(t, back)
		want := []string{"init", "before", "without", "without too"}
		if diff := cmp.Diff(want, back.applier.All()); diff != "" {
			t.Error(diff)
		}
	})
}

func TestNoQuorumFailsInsteadOfWaiting(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		nodes[0].Close()
		nodes[1].Close()
		last := nodes[2]
		eventually(t, "ErrNoLeader from Confirm", func() bool {
			_, err := last.ReadIndex(soon(t))
			return errors.Is(err, ErrNoLeader)
		})
		began := time.Now()
		if _, err := last.Propose(soon(t), []byte("x")); !errors.Is(err, ErrNoLeader) {
			t.Errorf("Propose: %v, want ErrNoLeader", err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("with no leader for two seconds a change still waited %v", took)
		}
		if st := last.Status(); st.Linearizable {
			t.Error("calls itself linearizable")
		}
		reopen(t, nodes[0])
		eventually(t, "changes after the quorum is back", func() bool {
			_, err := last.Propose(soon(t), []byte("y"))
			return err == nil
		})
		if slices.Contains(last.applier.All(), "x") {
			t.Error("a refused command was applied")
		}
	})
}

func TestFencedInAnotherTerm(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		term := n.Status().Term
		if _, err := n.ProposeInTerm(soon(t), term+1, []byte("x")); !errors.Is(err, ErrFenced) {
			t.Errorf("%v, want ErrFenced", err)
		}
		if _, err := n.ProposeInTerm(soon(t), term, []byte("y")); err != nil {
			t.Error(err)
		}
		if diff := cmp.Diff([]string{"init", "y"}, n.applier.All()); diff != "" {
			t.Error(diff)
		}
	})
}

func TestTooLargeIsRefusedBeforeItIsSent(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		command := make([]byte, 2*MaxCommand)
		rand.Read(command) // random bytes cannot be compressed
		_, err := n.Propose(soon(t), command)
		if !errors.Is(err, ErrTooLarge) {
			t.Errorf("%v, want ErrTooLarge", err)
		}
	})
}

// The unit tests of the components assume these values.
func TestLimitsOfTheLANProfile(t *testing.T) {
	const half = 500 * time.Millisecond
	want := timing.Profile{Heartbeat: half, Election: half, Lease: half, RoundTrip: half / 2}
	if got := LAN.limits(); got.Profile != want || got.Isolation != 2*time.Second {
		t.Errorf("got %+v", got)
	}
}
