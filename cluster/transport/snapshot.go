package transport

import (
	"context"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// InstallSnapshot implements raft.Transport. It gives up when the follower accepts no more data, for example because its
// host is gone. Raft's own deadline is hours for a large snapshot, and until then it sends nothing else to that member.
func (t *RaftTransport) InstallSnapshot(id raft.ServerID, addr raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	watched := t.watchSnapshot(string(id), data, t.network.limits.sendSnapshot)
	defer watched.timer.Stop()
	if err := t.senders.to(id).InstallSnapshot(id, addr, req, resp, watched); err != nil {
		return err
	}
	return t.terms.check(resp.Term, string(id))
}

// installSnapshot passes a snapshot from the leader to Raft. It gives up when the leader sends no more data. Raft reads
// the snapshot in its main loop and without a deadline, so this member could not vote for the next leader.
//
// Raft v1.8.0 can keep entries in this member's log that contradict the snapshot. To make Raft delete them,
// installSnapshot also passes an AppendEntries request with a placeholder for the last entry in the snapshot.
func (t *RaftTransport) installSnapshot(ctx context.Context, rpc raft.RPC, snapshot *raft.InstallSnapshotRequest) {
	watched := t.watchSnapshot(string(snapshot.ID), rpc.Reader, t.network.limits.receiveSnapshot)
	defer watched.timer.Stop()
	if snapshot.LastLogIndex < t.cfg.Applied() {
		// The leader has missed the responses of this member. Installing the snapshot would take the state back, and after
		// a refusal the leader would send it again. This member has all its entries, so the leader can continue with its log.
		_, err := io.Copy(io.Discard, watched)
		rpc.Respond(&raft.InstallSnapshotResponse{Term: t.cfg.Term(), Success: err == nil}, err)
		return
	}
	response := t.dispatch(ctx, raft.RPC{Command: snapshot, Reader: watched})
	if installed, ok := response.Response.(*raft.InstallSnapshotResponse); ok && installed.Success {
		last := t.cfg.SnapshotEnd(snapshot.LastLogIndex, snapshot.LastLogTerm)
		t.dispatch(ctx, raft.RPC{Command: &raft.AppendEntriesRequest{
			RPCHeader: snapshot.RPCHeader, Term: snapshot.Term, Entries: []*raft.Log{last},
		}})
	}
	rpc.Respond(response.Response, response.Error)
}

// watchSnapshot returns a reader for a snapshot that is sent to a member or received from it. If the transfer makes no
// progress for the given time, the reader closes all Raft connections with that member, which ends the transfer. Raft
// does not tell which of them carries the snapshot.
func (t *RaftTransport) watchSnapshot(member string, data io.Reader, limit time.Duration) *watchedReader {
	timer := time.AfterFunc(limit, func() {
		t.network.log.Warn("aborted a stalled snapshot transfer", "member", member, "waited", limit)
		t.network.conns.closeRaft(member)
	})
	timer.Stop()
	return &watchedReader{data: data, timer: timer, limit: limit}
}

// watchedReader restarts a timer with each Read. The timer runs from the first Read until the end of the data.
type watchedReader struct {
	data  io.Reader
	timer *time.Timer
	limit time.Duration
}

// Read implements io.Reader.
func (r *watchedReader) Read(b []byte) (int, error) {
	r.timer.Reset(r.limit)
	n, err := r.data.Read(b)
	if err != nil {
		r.timer.Stop()
	}
	return n, err
}
