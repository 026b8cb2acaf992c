package cluster

import (
	"context"
	"time"

	"namesrv/cluster/internal/members"
	"namesrv/internal/membership"

	"github.com/hashicorp/raft"
)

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

// Propose writes a command to the log, directly or through the leader. It returns the result once this peer's own state
// machine has applied the command.
//
// After [ErrNoLeader], [ErrTooLarge], [ErrTooNew] and [ErrInvalidEntry], the command was certainly not applied. After
// [ErrUnknownOutcome] or the error of the context, nobody knows whether it was or will be applied. Propose never sends
// a command twice. A command that is still waiting when Propose returns cannot be logged after a newer one, unless the
// caller has cancelled the context before its deadline.
func (n *Node) Propose(ctx context.Context, command []byte) ([]byte, error) {
	return n.writes.Propose(ctx, command)
}

// ProposeInTerm writes a command to the log. It fails if this node is not the leader. The command has an effect only if
// it is logged in the given Raft term. Otherwise, ProposeInTerm returns an error, such as [ErrFenced]. A former leader
// that does not know yet that it was replaced can therefore change nothing.
func (n *Node) ProposeInTerm(ctx context.Context, term uint64, command []byte) ([]byte, error) {
	return n.writes.ProposeInTerm(ctx, term, command)
}

// IsSoleMember reports whether this node is the only member of its cluster. If so, local reads are linearizable. With a
// second member, they are not, even if it has no vote: a client could read a new entry there before this node has
// applied it.
func (n *Node) IsSoleMember() bool { return n.writes.IsSoleMember() }

// Ask sends a message to the member with the given ID, or to the current leader if no ID is given. It returns the
// answer of the receiver's Config.HandlePeerMessage.
//
// If the direct way fails or is late, Ask also sends the message to the other voters, which pass it on. The receiver can
// therefore get a message several times, and newer messages before older ones.
//
// If there is no answer, the error wraps [ErrUnreachable], or [ErrNoLeader] if no ID is given. Ask returns this error
// within milliseconds if the receiver's port refuses connections, and otherwise at the deadline of ctx.
func (n *Node) Ask(ctx context.Context, receiver string, payload []byte) ([]byte, error) {
	return n.messenger.Ask(ctx, receiver, payload)
}

// HasAnsweredSince reports whether a member has answered a Raft heartbeat of this leader after the given time. If it has, but
// [Node.Ask] got no answer, the member is running, and it or its network link is overloaded.
func (n *Node) HasAnsweredSince(member string, since time.Time) bool {
	parts := n.state.running.Load()
	return parts != nil && parts.transport.HasAnsweredSince(raft.ServerID(member), since)
}

// RoundTrip returns the longest round trip between peers that the profile allows.
func (n *Node) RoundTrip() time.Duration { return n.cfg.Profile.RoundTrip }

// BrokenLinks returns the members that answer only if a third member passes the request on. The keys are node IDs, and
// the values are the errors of direct requests. BrokenLinks does not wait: it begins to check all other links, and later
// calls have the result.
func (n *Node) BrokenLinks() map[string]string { return n.links.Broken() }

// Comparison says whether the members have the same replicated state at the same log index. A difference stays in it
// until the member agrees with a majority of the voters again, or is no longer a member.
type Comparison struct {
	Index       uint64   // log index of the last comparison; 0 if there was none, or if no two members could be compared
	Outvoted    []string // IDs of the members that differ from a majority of the voters
	Disputed    bool     // some members differ, and no majority of the voters has decided which of them are right
	NotCompared int      // number of members that did not take part: they are down, far behind, or have another version
}

// Comparison returns the newest result of [Node.CompareRegularly] that a leader has sent to this member.
func (n *Node) Comparison() Comparison { return Comparison(n.checksums.Result()) }

// CompareRegularly compares checksums of the replicated state of all members whenever this node is the leader, and tells
// them the result. It writes nothing to the log. A member that is outvoted stops. It returns when ctx ends.
func (n *Node) CompareRegularly(ctx context.Context) { n.checksums.Run(ctx) }

// HandOver hands over the leadership to another voter. It does nothing if this node is not the leader or if there is no
// other voter.
func (n *Node) HandOver(ctx context.Context) error { return n.failover.Transfer.ToBest(ctx) }

// OthersAreDown reports whether all other members refuse connections, or have host names that do not exist. A member that is
// only silent may run behind a broken link.
func (n *Node) OthersAreDown(ctx context.Context) bool { return n.failover.Crashes.OthersAreDown(ctx) }

// WriteTime returns how long a write to the Raft log takes at this peer: each of the last three took at least this long.
func (n *Node) WriteTime() time.Duration { return n.disk.WriteTimes().Usual }

// NarrowLinks returns the sorted node IDs of the voters to which small requests have lately passed, but large ones have not.
func (n *Node) NarrowLinks() (nodes []string) { return n.failover.Progress.NarrowLinks() }

// Join makes a new peer a member, or gives a member a new address. It returns when the peer is a member.
// Unless it is a replica, the peer gets its vote later, when it has caught up with the leader. [Node.Members] shows
// whether it has a vote. Join never changes the role of a member.
func (n *Node) Join(ctx context.Context, req membership.JoinRequest) (membership.Change, error) {
	return n.members.Change(ctx, members.Request{Join: &req})
}

// Remove removes a member from the cluster. The given ID is the name that the operator gave the member (its node ID),
// or its ID in the Raft configuration (its member ID). Unless force is set, Remove refuses to remove a voter if a
// majority of the remaining voters cannot be reached. It never removes the last voter. If the leader itself is to be
// removed, it first hands over its leadership.
func (n *Node) Remove(ctx context.Context, id string, force bool) (membership.Change, error) {
	return n.members.Change(ctx, members.Request{Remove: id, Force: force})
}

// Transfer hands over the leadership to a voter. The given ID is the name that the operator gave the voter (its node
// ID), or its ID in the Raft configuration (its member ID). If the ID is empty, the voter with the longest log becomes
// the leader.
func (n *Node) Transfer(ctx context.Context, id string) (membership.Change, error) {
	return n.members.Change(ctx, members.Request{Transfer: &id})
}

// Promote gives a replica a vote. The given ID is its node ID or its member ID. Promote refuses a member that does not
// answer or has not caught up, because the majority may need it from then on. The result has a warning for each
// voter that cannot be reached.
func (n *Node) Promote(ctx context.Context, id string) (membership.Change, error) {
	return n.members.Change(ctx, members.Request{Promote: id})
}

// Demote makes a member a replica. The given ID is its node ID or its member ID. Demote refuses if a majority of the
// remaining voters cannot be reached. If the leader itself is to become a replica, it first hands over its leadership.
func (n *Node) Demote(ctx context.Context, id string) (membership.Change, error) {
	return n.members.Change(ctx, members.Request{Demote: id})
}

// IsReplica reports whether this peer is a replica, as far as it has applied the log.
func (n *Node) IsReplica() bool { return n.machine.Now().Replicas().Has(n.MemberID()) }

// ReplicaIDs returns the member IDs of the replicas, as far as this peer has applied the log.
func (n *Node) ReplicaIDs() []string { return n.machine.Now().Replicas().IDs() }

// Formed waits until this peer belongs to a cluster and has applied the first command of this cluster.
func (n *Node) Formed(ctx context.Context) error {
	for {
		s, changed := n.machine.CurrentState()
		if s.Cluster != "" {
			return nil
		}
		select {
		case <-changed:
		case <-n.ctx.Done():
			return ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// IsAlone reports whether this peer has been unable to get current tables for so long that reads and commands fail
// immediately with [ErrNoLeader]. [Status].Alone names the cause.
func (n *Node) IsAlone() bool { return n.health.IsAlone() }

// FindWaiting returns the unreachable members at whose addresses a peer with the same node ID runs with an empty data
// directory. The result contains the address that this peer advertises, by member ID.
func (n *Node) FindWaiting(ctx context.Context, all []membership.Member) map[string]string {
	return n.discovery.Bootstrap.FindWaiting(ctx, all)
}

// LostDirectory reports whether this peer belongs to no cluster, while a peer in Config.Join has a member with the same
// node ID. It also returns the request with which an admin replaces that member.
func (n *Node) LostDirectory(ctx context.Context) (replace membership.JoinRequest, lost bool) {
	return n.discovery.Bootstrap.LostDirectory(ctx)
}
