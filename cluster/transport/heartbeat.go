package transport

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// SetHeartbeatHandler implements raft.Transport. It ignores Raft's handler, because that function changes the term and
// the state of this member while Raft's main loop uses them (hashicorp/raft#695):
//
//   - A heartbeat of a later term can reach a leader that is about to log a command. The command then gets the later
//     term, and this member applies it instead of the new leader's entry.
//   - A heartbeat of the present term can reach a follower that is becoming a candidate. The member then returns to the
//     old term after it has voted in the next one. Comparing the terms before calling the handler does not prevent this.
//
// Heartbeats must still be answered while the main loop waits for the disk, or the leader would step down. Therefore the
// transport answers them itself, and passes a copy to the main loop.
func (t *RaftTransport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.serveHeartbeat)
}

// serveHeartbeat answers a heartbeat without waiting for Raft. The response only keeps the sender from stepping down:
// neither commits nor reads depend on it.
func (t *RaftTransport) serveHeartbeat(rpc raft.RPC) {
	if err := t.terms.checkMessage(rpc); err != nil {
		rpc.Respond(nil, err)
		return
	}
	req, own := rpc.Command.(*raft.AppendEntriesRequest), t.cfg.Term()
	isUpToDate := req.Term >= own
	if isUpToDate {
		t.contact.Store(&LeaderContact{Leader: string(req.ID), Term: req.Term, At: time.Now()})
		select {
		case t.heartbeats <- req:
		default: // Raft is busy, and another heartbeat waits for it already
		}
	}
	rpc.Respond(&raft.AppendEntriesResponse{Term: max(req.Term, own), Success: isUpToDate}, nil)
}

// passHeartbeats passes answered heartbeats to Raft's main loop until ctx ends. It has its own goroutine, because a
// follower that makes log entries wait must not start an election meanwhile.
func (t *RaftTransport) passHeartbeats(ctx context.Context) {
	for {
		select {
		case req := <-t.heartbeats:
			t.dispatch(ctx, raft.RPC{Command: req})
		case <-ctx.Done():
			return
		}
	}
}

// LeaderContact is the arrival of a message from a leader.
type LeaderContact struct {
	Leader string // member ID
	Term   uint64
	At     time.Time
}

// LastHeartbeat returns the zero LeaderContact until a heartbeat has arrived. Unlike Raft's own record, it also advances while
// Raft waits for the disk.
func (t *RaftTransport) LastHeartbeat() LeaderContact {
	if last := t.contact.Load(); last != nil {
		return *last
	}
	return LeaderContact{}
}
