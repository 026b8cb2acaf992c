package cluster

import (
	"os"
	"slices"
	"testing"
	"time"

	"namesrv/cluster/clusterpb"
)

// TestWipedVoterDoesNotVote promises that a voter with an emptied directory does not vote under its old ID. Otherwise,
// its vote could help to elect a leader that lacks acknowledged commands.
func TestWipedVoterDoesNotVote(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		behind, wiped := rest[0], rest[1]
		propose(t, leader, "seen by all")
		behind.Close()
		propose(t, leader, "not seen by the one that is behind")
		leader.Close()
		wiped.Close()
		if err := os.RemoveAll(wiped.cfg.DataDir); err != nil {
			t.Fatal(err)
		}
		wiped, behind = reopen(t, wiped), reopen(t, behind)

		// Wait long enough for several elections. All of them must fail.
		for end := time.Now().Add(6 * LAN.Election); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
			for _, n := range []*testNode{wiped, behind} {
				if st := n.Status(); st.State == "Leader" {
					t.Fatalf("%s leads in term %d with the vote of a peer that has lost everything", st.ID, st.Term)
				}
			}
		}
		if term := behind.Status().Term; term == 0 {
			t.Fatal("the peer that is behind did not even start")
		}
		leader = reopen(t, leader)
		for _, n := range []*testNode{leader, behind} {
			catchUp(t, n)
			if all := n.applier.All(); !slices.Contains(all, "not seen by the one that is behind") {
				t.Errorf("%s lost an acknowledged command: %q", n.cfg.NodeID, all)
			}
		}
	})
}

// TestUnadmittedDirectoryTakesNoRaftConnection promises that a peer that does not belong to a cluster refuses all Raft
// connections. The connecting peer can ask for the present member ID, for the ID from before the data directory was
// emptied, or for none.
func TestUnadmittedDirectoryTakesNoRaftConnection(t *testing.T) {
	simulate(t, func(t *testEnv) {
		cfg, tn := testConfig(t, "n1", listen(t))
		open(t, cfg, tn)
		for name, to := range map[string]string{"the member before": "n1-00000000", "itself": tn.MemberID(), "nobody": ""} {
			reply, err := greetWith(t, tn, connRaft, &clusterpb.Hello{Version: handshakeVersion, Cluster: "some-cluster", To: to, From: "n2-1"})
			if err != nil || reply.Error == "" {
				t.Errorf("expected to be %s, it accepted a Raft connection (%v)", name, err)
			}
		}
	})
}
