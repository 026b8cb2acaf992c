//go:build system || long

package hostile

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/transport"
	"namesrv/test/system/harness"
)

// poisonedEnvelope is a Raft log entry of version 1 with the unknown kind 99. No server can apply it.
var poisonedEnvelope = []byte{0x08, 1, 0x10, 99}

// TestHostileMember promises that a member cannot stop the others with an invalid log entry, an absurd Raft term, or
// the false claim that they were removed. The test kills a follower and takes over its address and its member ID.
// Afterwards, all real peers restart and accept a write.
func TestHostileMember(t *testing.T) {
	harness.Parallel(t)
	c := startWithLimits(t, "export GOMEMLIMIT="+composeGoLimit)
	harness.Put(t, c.Nodes[0].Client, "before", "kept")
	leader, followers := harness.Leader(t, c)
	replaced, victims := followers[0], &harness.Cluster{Nodes: []*harness.Node{leader, followers[1]}}
	replaced.Kill()
	f := &fakePeer{id: identityOf(t, replaced), addresses: map[string]string{}}
	for _, n := range victims.Nodes {
		f.addresses[identityOf(t, n).MemberID] = n.Peer
	}
	f.start(t, replaced.Peer, nil)

	t.Run("poisoned envelope", func(t *testing.T) { proposeInvalidEntries(t, f, victims) })
	t.Run("absurd Raft term", func(t *testing.T) { sendAbsurdTerms(t, f, victims) })
	t.Run("false removal", func(t *testing.T) { claimRemoval(t, f, victims) })

	f.network.Close()
	c.Kill()
	harness.StartAll(t, c)
	for _, n := range c.Nodes {
		harness.Put(t, n.Client, n.ID, "kept")
		harness.CheckKept(t, n, "before", n.ID)
	}
}

// proposeInvalidEntries asks the leader to log entries that no server can apply.
func proposeInvalidEntries(t *testing.T, f *fakePeer, victims *harness.Cluster) {
	for name, entry := range map[string][]byte{"an unknown kind": poisonedEnvelope, "a malformed command": logEntry(t, []byte{0xff})} {
		harness.Eventually(t, 20*time.Second, "the leader refuses an entry with "+name, func() error {
			leader, _ := harness.Leader(t, victims)
			r, err := f.network.Call(harness.Context(t, 20*time.Second), identityOf(t, leader).MemberID, leader.Peer, transport.KindPropose, entry)
			if err == nil && r.Status != transport.StatusInvalid {
				return fmt.Errorf("status %d: %q", r.Status, r.Payload)
			}
			return err
		})
	}
	checkMemory(t, "after the invalid entries", victims.Nodes...)
}

// sendAbsurdTerms sends Raft messages with the highest possible term, after which no election could succeed.
func sendAbsurdTerms(t *testing.T, f *fakePeer, victims *harness.Cluster) {
	raftTransport := f.network.NewTransport(transport.RaftConfig{Term: func() uint64 { return 0 },
		DescribePrevious: func(*raft.AppendEntriesRequest) {},
		CheckEntries:     func(*raft.AppendEntriesRequest) error { return nil }, Logger: hclog.NewNullLogger()})
	defer raftTransport.Close()
	const term = math.MaxUint64
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(f.id.MemberID), Addr: []byte(raftTransport.LocalAddr())}
	send := raftTransport.NetworkTransport
	for _, n := range victims.Nodes {
		id, addr := raft.ServerID(identityOf(t, n).MemberID), raft.ServerAddress(n.Peer)
		for kind, err := range map[string]error{
			"vote":      send.RequestVote(id, addr, &raft.RequestVoteRequest{RPCHeader: header, Term: term, LeadershipTransfer: true}, new(raft.RequestVoteResponse)),
			"pre-vote":  send.RequestPreVote(id, addr, &raft.RequestPreVoteRequest{RPCHeader: header, Term: term}, new(raft.RequestPreVoteResponse)),
			"heartbeat": send.AppendEntries(id, addr, &raft.AppendEntriesRequest{RPCHeader: header, Term: term}, new(raft.AppendEntriesResponse)),
			"entries":   send.AppendEntries(id, addr, &raft.AppendEntriesRequest{RPCHeader: header, Term: term, PrevLogEntry: 1, PrevLogTerm: 1}, new(raft.AppendEntriesResponse)),
			"snapshot":  send.InstallSnapshot(id, addr, &raft.InstallSnapshotRequest{RPCHeader: header, Term: term}, new(raft.InstallSnapshotResponse), strings.NewReader("")),
		} {
			if err == nil || !strings.Contains(err.Error(), "too far ahead") {
				t.Errorf("%s at %s: %v, want a refusal", kind, n.ID, err)
			}
		}
		if now := harness.Metric(t, n, harness.MetricTerm); now > 1000 {
			t.Errorf("%s is in term %v", n.ID, now)
		}
	}
}

// claimRemoval kills the leader, so that the remaining follower asks the other members whether it was removed. Only the
// fake peer answers, with a Raft configuration that lacks the follower.
func claimRemoval(t *testing.T, f *fakePeer, victims *harness.Cluster) {
	leader, followers := harness.Leader(t, victims)
	victim := followers[0]
	leader.Kill()
	status := marshal(t, &clusterpb.StatusReply{Member: f.id.MemberID, ConfigurationIndex: 1 << 40, Members: []string{f.id.MemberID}})
	f.status.Store(&status)
	harness.Eventually(t, 20*time.Second, victim.ID+" logs the claim and keeps asking", func() error {
		if identityOf(t, victim).Removed {
			t.Fatalf("%s believes a single member that it was removed", victim.ID)
		}
		if f.responses.Load() < 3 {
			return errors.New("too few status requests")
		}
		return harness.Contains([]byte(harness.Log(t, victim)), "claimed_by="+f.id.MemberID)
	})
}
