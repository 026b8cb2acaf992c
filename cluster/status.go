package cluster

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/internal/membership"
)

// Status describes this peer and its view of the cluster.
type Status struct {
	ID, Member, UUID string
	State            string // Leader, Follower or Candidate; Waiting before this peer is a member, Suspended while its disk fails
	Term             uint64
	Leader           string // node ID of the leader; "" = none is known
	Applied          uint64
	Commit           uint64
	LastIndex        uint64
	Members, Voters  int
	Replicas         int
	IsReplica        bool          // this peer is a replica
	LastContact      time.Duration // time since the last message of the leader; 0 at the leader, negative before the first message
	Snapshot         uint64        // index of the last entry in the newest snapshot; 0 = there is none
	LogBytes         int64         // size of the Raft log file in bytes
	Formed           bool          // this peer has applied the first command of its cluster
	FeatureLevel     uint32        // feature level of the cluster; log entries that need a higher one are refused
	Knows            uint32        // newest feature level that this binary knows
	Linearizable     bool          // whether reads at this peer are linearizable: it must have caught up, and must be able to reach a leader

	Alone *membership.Alone // nil unless this peer is alone

	isLeader   bool   // this peer is the leader and has applied all entries of earlier terms
	replicaLag uint64 // at the leader: log entries that the slowest replica lacks
	applyQueue int    // batches of committed entries that wait to be applied
}

// Members asks all members for their status, and returns them sorted by node ID. The field Reachable is false for
// members that do not answer in time.
func (n *Node) Members(ctx context.Context) ([]membership.Member, error) {
	if n.state.raft() == nil {
		return nil, n.state.NoLeader()
	}
	all := n.state.Members()
	out := make([]membership.Member, len(all))
	leader, state := raft.ServerID(n.state.Leader()), n.machine.Now()
	answers, failures := n.statuses.collect(ctx, all)
	for i, s := range all {
		m := &out[i]
		*m = membership.Member{ID: nodeOf(string(s.ID)), Member: string(s.ID), Peer: string(s.Address), Voter: s.Suffrage == raft.Voter, Replica: state.IsReplica(s), Leader: s.ID == leader}
		if p := state.Peers[m.Member]; p != nil {
			m.ID, m.Client, m.Admin, m.Version = p.Node, p.Client, p.Admin, p.Version
		}
		m.Suspended = errors.Is(failures[i], errs.ErrSuspended)
		if st := answers[i]; st != nil {
			m.Reachable, m.LastIndex, m.Version, m.Alone = true, st.LastIndex, st.Version, st.Alone
		}
	}
	var longest uint64
	for i := range out {
		longest = max(longest, out[i].LastIndex)
	}
	for i := range out {
		if out[i].Reachable {
			out[i].Lag = longest - out[i].LastIndex
		}
	}
	slices.SortFunc(out, func(a, b membership.Member) int { return strings.Compare(a.ID, b.ID) })
	return out, nil
}

// Status returns the status of this peer without waiting for other peers.
func (n *Node) Status() Status {
	id, state := n.dir.Identity(), n.machine.Now()
	s := Status{ID: id.NodeID, Member: id.MemberID, UUID: id.UUID, State: "Waiting", LastContact: -time.Millisecond, Applied: n.machine.Applied.Get(),
		Formed: state.Cluster != "", FeatureLevel: state.Level, Knows: n.levels.own, LogBytes: n.dir.Usage().Log, Alone: n.health.Alone()}
	r := n.state.raft()
	if r == nil {
		return s
	}
	if leader := raft.ServerID(n.state.Leader()); leader != "" {
		s.Leader = nodeOf(string(leader))
	}
	s.State, s.Term, s.Commit, s.LastIndex = r.State().String(), r.CurrentTerm(), r.CommitIndex(), r.LastIndex()
	if n.disk.IsSuspended() {
		s.State = "Suspended"
	}
	s.isLeader = n.IsLeader()
	all := n.state.Members()
	s.Members, s.Voters = len(all), len(all.Voters())
	replicas := all.Only(state.IsReplica)
	s.Replicas, s.IsReplica = len(replicas), replicas.Has(id.MemberID)
	for _, replica := range replicas {
		if logged := n.state.running.Load().transport.LastLogged(replica.ID); s.isLeader && logged < s.LastIndex {
			s.replicaLag = max(s.replicaLag, s.LastIndex-logged)
		}
	}
	s.Linearizable = n.health.HasCaughtUp() && s.Alone == nil
	if last := r.LastContact(); s.State == raft.Leader.String() {
		s.LastContact = 0
	} else if replay := n.replayed.contact.Load(); !last.IsZero() && (replay == nil || last.After(*replay)) {
		s.LastContact = time.Since(last)
	}
	stats := r.Stats() // Raft has no other source for the snapshot index and the queue length
	s.Snapshot, _ = strconv.ParseUint(stats["last_snapshot_index"], 10, 64)
	s.applyQueue, _ = strconv.Atoi(stats["fsm_pending"])
	return s
}

// DiskSpace returns the free bytes and the size of the file system with the data directory; 0 if they are unknown. It does
// not wait for a disk that hangs.
func (n *Node) DiskSpace() (free, size uint64) {
	u := n.dir.Usage()
	return u.Free, u.Size
}

// SnapshotTrouble returns why the last snapshot could not be written, or "". It also reports whether the file system syncs no folders.
func (n *Node) SnapshotTrouble() (failure string, isUnsynced bool) {
	rt := n.state.running.Load()
	if rt == nil {
		return "", false
	}
	if err := rt.store.SnapshotFailure(); err != nil {
		failure = err.Err.Error()
	}
	return failure, rt.store.SyncsNoFolders()
}

// PeerAddresses returns the addresses of the other members by their node IDs.
func (n *Node) PeerAddresses() map[string]string {
	addrs := make(map[string]string)
	for _, s := range n.state.Members().Without(n.MemberID()) {
		addrs[nodeOf(s.ID)] = string(s.Address)
	}
	return addrs
}

// UUID returns the UUID of the cluster, or "" if this peer does not belong to one yet.
func (n *Node) UUID() string { return n.dir.Identity().UUID }

// LostMembers returns the peer addresses of the other members before the recovery of this one, by node ID.
func (n *Node) LostMembers() map[string]string { return n.dir.Identity().Lost }

// MemberIDs returns the member IDs in the newest Raft configuration in this peer's log, committed or not.
func (n *Node) MemberIDs() []string { return n.state.Members().IDs() }

// KnownMembers returns the members in the newest Raft configuration that this peer has applied. It sends no requests to
// them. Therefore, it sets only the fields ID, Member, Client, Listeners, Voter, Replica and Leader.
func (n *Node) KnownMembers() []membership.Member {
	if n.state.raft() == nil {
		return nil
	}
	leader, s := raft.ServerID(n.state.Leader()), n.machine.Now()
	known := make([]membership.Member, len(s.Conf.Members))
	for i, m := range s.Conf.Members {
		known[i] = membership.Member{ID: nodeOf(string(m.ID)), Member: string(m.ID), Client: s.Peers[string(m.ID)].GetClient(), Voter: m.Suffrage == raft.Voter, Replica: s.IsReplica(m), Leader: m.ID == leader}
		for _, l := range s.Peers[string(m.ID)].GetListeners() {
			known[i].Listeners = append(known[i].Listeners, membership.Listener{Name: l.Name, Host: l.Host, Port: int(l.Port)})
		}
	}
	return known
}

// Applied returns the index of the newest log entry that this peer has applied.
func (n *Node) Applied() uint64 { return n.machine.Applied.Get() }

// WasMember reports whether this peer was a member already when [Open] was called. If so, its state can be outdated
// until it has caught up with the other members.
func (n *Node) WasMember() bool { return n.wasMember }

// NotReady returns the reasons why clients should use other peers; the result is empty if this peer has caught up with
// a leader.
func (n *Node) NotReady() []string {
	limit := n.limits.Ready
	if n.IsReplica() {
		limit *= 3 // a replica can be far away, and a read index takes two round trips if another one is under way
	}
	ctx, cancel := context.WithTimeout(n.ctx, limit)
	defer cancel()
	if n.state.raft() == nil {
		return []string{"not in a cluster yet"}
	}
	if err := n.levels.tooOld.Load(); err != nil {
		return []string{(*err).Error()}
	}
	if failure := n.disk.Failure(); failure != nil {
		return []string{"alone, because " + health.CauseOf(failure).Clause()}
	}
	if _, err := n.ReadIndex(ctx); errors.Is(err, context.DeadlineExceeded) {
		return []string{"not caught up with a leader: no answer in time"}
	} else if err != nil {
		return []string{"not caught up with a leader: " + err.Error()}
	}
	return nil
}
