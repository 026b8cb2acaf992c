package cluster

import "context"

// ReadIndex returns once this peer has applied everything that was committed on any peer before the call. Reads of the
// state machine are then linearizable.
//
// The arguments are the keys of clients, such as brokers, that have just sent a request. The leader extends the
// deadlines after which it would remove them. The first result is true if one of these clients is not registered, or is
// about to be removed.
//
// ReadIndex returns [ErrNoLeader] if this takes longer than 2 s, or 8 s with the WAN profile. This peer is then alone, and
// later calls fail immediately, until it has caught up again.
func (n *Node) ReadIndex(ctx context.Context, renew ...string) (expiring bool, err error) {
	return n.reads.ReadIndex(ctx, renew...)
}

// AfterReadIndex does the same as ReadIndex, for callers that must not wait. It returns immediately, and calls the
// given function when ReadIndex would return. This function must not block.
func (n *Node) AfterReadIndex(done func(error)) { n.reads.AfterReadIndex(done) }

// UseLease counts a query, and reports whether this peer has a lease. Reads of the state machine are then linearizable, unless
// a clock fails. See package lease.
func (n *Node) UseLease() bool { return n.reads.UseLease() }

// HasBeenCurrent reports whether this peer has caught up with all committed log entries at least once since its start.
// Before that, clients could get older data from this peer than before its restart.
func (n *Node) HasBeenCurrent() bool { return n.health.HasCaughtUp() && !n.health.IsRemoved() }
