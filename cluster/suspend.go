package cluster

import (
	"context"
	"errors"

	"github.com/hashicorp/raft"

	"namesrv/cluster/disk"
)

// A member whose disk fails is suspended. Its Raft instance waits for the write that has failed, and has no connections,
// so the others treat it like a member that is down. When the write succeeds, Raft continues as after a long pause.
// A suspended member still answers the messages of [Node.Ask].

// errSuspended is the answer of a suspended member to a question about its status.
var errSuspended = errors.New("the member has left Raft until its disk works again")

// period is a time in which the disk works. Commands do not wait beyond its end.
type period struct {
	context.Context
	end context.CancelFunc
}

func newPeriod(parent context.Context) *period {
	ctx, end := context.WithCancel(parent)
	return &period{ctx, end}
}

// suspend takes this member out of Raft. It is called again whenever another attempt to write fails.
func (n *Node) suspend(failure *disk.Failure) {
	earlier := n.diskFailure.Swap(failure)
	n.alone.failed(n.clock.Now(), failure)
	if earlier == nil {
		n.log.Error("left Raft until the disk works again", "error", failure)
		n.machine.NoopTerm.Store(0) // the entry that waits may still be committed, so a leader must begin anew
		n.network.SuspendRaft(true)
		n.working.Load().end()
		n.announceSuspension()
	}
}

// resume ends the suspension of this member.
func (n *Node) resume() {
	n.log.Info("the disk works again: back in Raft")
	n.working.Store(newPeriod(n.ctx))
	n.diskFailure.Store(nil)
	n.network.SuspendRaft(false)
	n.announceSuspension()
}

func (n *Node) announceSuspension() {
	select {
	case n.suspensionChanged <- struct{}{}:
	default:
	}
}

func (n *Node) isSuspended() bool { return n.diskFailure.Load() != nil }

// knownLeader returns the member ID of the leader, or "". The Raft instance of a suspended member can still name one,
// even itself, because its main loop waits for the disk.
func (n *Node) knownLeader() raft.ServerID {
	r := n.raft()
	if r == nil || n.isSuspended() {
		return ""
	}
	_, leader := r.LeaderWithID()
	return leader
}

// isRaftLeader reports whether Raft has made this member the leader. Unlike [Node.IsLeader], it does not wait for the
// first entry of the term.
func (n *Node) isRaftLeader() bool {
	r := n.raft()
	return r != nil && r.State() == raft.Leader && !n.isSuspended()
}
