package transport

import (
	"context"

	"github.com/hashicorp/raft"
)

// A follower answers a client only when it has applied the client's change. The methods in this file tell Raft as early
// as possible that a change is committed. They create only requests that the leader could have sent, and Raft checks
// them against its term and its log as usual.

// commitFirst passes a copy of the leader's request to Raft, without the new log entries. Raft then starts to apply the
// entries that the leader has committed. Otherwise, their clients would wait until the new entries are on the disk.
func (t *RaftTransport) commitFirst(ctx context.Context, req raft.AppendEntriesRequest) {
	if len(req.Entries) > 0 {
		req.Entries = nil
		limitCommit(&req)
		t.lastAppend.Store(&req)
		t.dispatch(ctx, raft.RPC{Command: &req})
	}
}

// Committed tells Raft that the leader has committed the entry with this index and term. It has no effect if
// the log of this member lacks the entry.
// Without this call, an idle follower would apply the entry only with the leader's next request, up to 10 ms later.
func (t *RaftTransport) Committed(ctx context.Context, index, term uint64) {
	last := t.lastAppend.Load()
	if last == nil || last.Term != term || last.LeaderCommitIndex >= index {
		return
	}
	req := *last
	req.PrevLogEntry, req.PrevLogTerm, req.LeaderCommitIndex = index, term, index
	t.dispatch(ctx, raft.RPC{Command: &req})
}

// Resume must be called once after Raft has started, and Raft gets no other message before. It tells Raft that the entry
// with this index and term was committed before the start. The result is false if the index is 0, or if the log lacks
// the entry. Later, this request would make Raft forget its leader, or end its own leadership.
func (t *RaftTransport) Resume(ctx context.Context, index, term uint64) (committed bool) {
	defer close(t.resumed)
	if index == 0 {
		return false
	}
	response := make(chan raft.RPCResponse, 1)
	req := &raft.AppendEntriesRequest{
		ProtocolVersion: raft.ProtocolVersionMax, Term: t.cfg.Term(),
		PrevLogEntry: index, PrevLogTerm: term, LeaderCommitIndex: index,
	}
	select {
	case t.messages <- raft.RPC{Command: req, RespChan: response}:
	case <-ctx.Done():
	}
	select {
	case a := <-response:
		resp, ok := a.Response.(*raft.AppendEntriesResponse)
		return ok && resp.Success
	case <-ctx.Done():
		return false
	}
}
