package cluster

import (
	"slices"
	"testing"

	"namesrv/admin/api"
	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
)

func newReplicaPeer(t *testEnv, id string) (*testNode, api.JoinRequest) {
	t.Helper()
	cfg, tn := testConfig(t, id, listen(t))
	return open(t, cfg, tn), api.JoinRequest{ID: id, Address: cfg.Advertise, Replica: true}
}

func wantReplicas(t *testEnv, at *testNode, want ...*testNode) {
	t.Helper()
	var ids []string
	for _, n := range want {
		ids = append(ids, n.MemberID())
	}
	slices.Sort(ids)
	if _, err := at.ReadIndex(soon(t)); err != nil {
		t.Fatal(err)
	}
	if got := at.ReplicaIDs(); !slices.Equal(got, ids) {
		t.Fatalf("replicas at %s: %q, want %q", at.cfg.NodeID, got, ids)
	}
}

// TestLifeOfAReplica promises that a replica keeps its role through a new leader, a snapshot and a restart. Only Promote
// and Demote change the role, and not at the cost of the majority.
func TestLifeOfAReplica(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		r1, request := newReplicaPeer(t, "r1")
		leader, rest := leaderOf(t, nodes...)
		if res, err := rest[0].Join(soon(t), request); err != nil || !res.Replica || res.VotersAfter != 3 {
			t.Fatalf("joined: %+v, %v", res, err)
		}
		propose(t, r1, "forwarded")
		eventually(t, "the leader sees no lag", func() bool { s := leader.Status(); return s.Replicas == 1 && s.replicaLag == 0 })
		_, err := leader.Transfer(soon(t), "r1")
		wantRefused(t, err, "is a replica")

		if res, err := leader.Demote(soon(t), leader.cfg.NodeID); err != nil || res.VotersAfter != 2 {
			t.Fatalf("the leader demotes itself: %+v, %v", res, err)
		}
		wantReplicas(t, r1, r1, leader)
		if err := r1.raft().Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		r1.Close()
		_, err = rest[0].Promote(soon(t), "r1")
		wantRefused(t, err, "is unreachable")
		next, _ := leaderOf(t, rest...)
		propose(t, next, "without r1")
		if next.Status().replicaLag == 0 {
			t.Error("a stopped replica has no lag")
		}
		r1 = reopen(t, r1)
		// When a later member has got its vote, the leader has had the time to give one to the replicas, too.
		n4, request := newReplicaPeer(t, "n4")
		join(t, rest[0], n4, false)
		eventually(t, "n4 votes", func() bool { return rest[0].members().Voters().Has(n4.MemberID()) })
		wantReplicas(t, r1, r1, leader)
		_, err = rest[0].Join(soon(t), request)
		wantRefused(t, err, "demote it")

		if res, err := r1.Promote(soon(t), "r1"); err != nil || res.VotersAfter != 4 {
			t.Fatalf("promoted: %+v, %v", res, err)
		}
		wantReplicas(t, r1, leader)
		if _, err := r1.Demote(soon(t), "r1"); err != nil {
			t.Fatal(err)
		}
		n4.Close()
		leaderOf(t, rest...)
		_, err = rest[0].Demote(soon(t), rest[1].cfg.NodeID)
		wantRefused(t, err, "reachable: 1)")
	})
}

// TestRoleOfAFailedJoin promises that a peer becomes a voter if it joins as one, after an attempt to add it as a replica
// has logged only the role.
func TestRoleOfAFailedJoin(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := []*testNode{single(t)}
		leader, _ := leaderOf(t, nodes...)
		_, err := leader.Demote(soon(t), leader.cfg.NodeID)
		wantRefused(t, err, "last voter")
		n2, _ := newReplicaPeer(t, "n2")
		role, err := applier.NewEntryWith(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_ROLE}, &clusterpb.Role{Member: n2.MemberID(), Replica: true})
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := leader.writes.Commit(soon(t), role); err != nil {
			t.Fatal(err)
		}
		join(t, leader, n2, false)
		wantVoters(t, leader, leader, n2)
	})
}
