package cluster

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Status returns the status of this peer without waiting for other peers.
func (n *Node) Status() Status { return n.reporter.status() }

// NotReady returns the reasons why clients should use other peers; the result is empty if this peer has caught up with
// a leader.
func (n *Node) NotReady() []string { return n.reporter.notReady(n.ctx) }

// IsIsolated reports whether this peer has been unable to get current tables for so long that reads and commands fail
// immediately with [ErrNoLeader]. [Status].Alone names the cause.
func (n *Node) IsIsolated() bool { return n.health.IsIsolated() }

// SeemsRemoved reports whether another member has committed this one's removal, although no majority has confirmed it.
// Clients should use other peers meanwhile.
func (n *Node) SeemsRemoved() bool { return n.health.RemovalClaim() != nil }

// HasBeenUpToDate reports whether this peer has caught up with all committed log entries at least once since its start.
// Before that, clients could get older data from this peer than before its restart.
func (n *Node) HasBeenUpToDate() bool { return n.health.HasCaughtUp() && !n.health.IsRemoved() }

// HasLastKnownState reports whether the state of this peer is worth reading while there is no leader. That is so if the
// peer has been current since its start, or has applied everything that its data directory shows to be committed. In the
// second case, the state can be older than the one before the restart.
func (n *Node) HasLastKnownState() bool {
	hasReplayed := n.wasMember && n.replay.done.Load() && n.applier.Now().Cluster != ""
	return n.health.HasCaughtUp() || hasReplayed
}

// Applied returns the index of the newest log entry that this peer has applied.
func (n *Node) Applied() uint64 { return n.applier.Applied.Get() }

// FeatureLevel returns the feature level of the cluster, as far as this member has applied the log.
func (n *Node) FeatureLevel() uint32 { return n.levels.clusterLevel() }

// OthersAreDown reports whether all other members refuse connections, or have host names that do not exist. A member that is
// only silent may run behind a broken link.
func (n *Node) OthersAreDown(ctx context.Context) bool { return n.failover.Crashes.OthersAreDown(ctx) }

// BrokenLinks returns the members that answer only if a third member passes the request on. The keys are node IDs, and
// the values are the errors of direct requests. BrokenLinks does not wait: it begins to check all other links, and later
// calls have the result.
func (n *Node) BrokenLinks() map[string]string { return n.links.Broken() }

// UntrustedLinks returns the members to which this one has recently failed to connect because either end rejected the
// other's secret or certificate. The keys are node IDs, and the values are the errors.
func (n *Node) UntrustedLinks() map[string]string {
	links := make(map[string]string)
	for member, text := range n.network.Rejections() {
		links[NodeID(member)] = text
	}
	return links
}

// AddressProblems returns why members, including this one, cannot be reached at the peer addresses that they advertise.
// The keys are node IDs. Each value is a clause about that member, which begins with "it advertises".
func (n *Node) AddressProblems() map[string]string { return n.discovery.Addresses.Problems() }

// OthersAreRefusedAt reports whether an address refuses the connections of the members on other hosts that
// respond. It is false if none does.
func (n *Node) OthersAreRefusedAt(ctx context.Context, addr string) bool {
	return n.discovery.Addresses.OthersAreRefusedAt(ctx, addr)
}

// NarrowLinks returns the sorted node IDs of the voters to which small requests have lately passed, but large ones have not.
func (n *Node) NarrowLinks() (nodes []string) { return n.failover.Progress.NarrowLinks() }

// WriteTime returns how long a write to the Raft log takes at this peer: each of the last three took at least this long.
func (n *Node) WriteTime() time.Duration { return n.disk.WriteTimes().Usual }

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

// ChecksumResult says whether the members have the same replicated state at the same log index. A difference stays in it
// until the member agrees with a majority of the voters again, or is no longer a member.
type ChecksumResult struct {
	Index       uint64   // log index of the last comparison; 0 if there was none, or if no two members could be compared
	Outvoted    []string // IDs of the members that differ from a majority of the voters
	Disputed    bool     // some members differ, and no majority of the voters has decided which of them are right
	NotCompared int      // number of members that did not take part: they are down, far behind, or have another version
}

// Comparison returns the newest result of [Node.CompareRegularly] that a leader has sent to this member.
func (n *Node) Comparison() ChecksumResult { return ChecksumResult(n.checksums.Result()) }

// CompareRegularly compares checksums of the replicated state of all members whenever this node is the leader, and tells
// them the result. It writes nothing to the log. A member that is outvoted stops. It returns when ctx ends.
func (n *Node) CompareRegularly(ctx context.Context) { n.checksums.Run(ctx) }

// Collector returns the metrics of this node, so that the caller can add them to its own registry.
func (n *Node) Collector() prometheus.Collector { return n.metrics.registry }

// IsJoining reports whether this peer has yet to apply the log entry that adds it to a cluster.
func (n *Node) IsJoining() bool {
	return n.applier.Now().Conf.MemberSince == 0 && !n.state.Members().Voters().Has(n.MemberID())
}

// FirstLogIndex returns the index of the oldest entry in the Raft log, or 0 if there is none or it is unknown.
func (n *Node) FirstLogIndex() (index uint64) {
	if rt := n.state.running.Load(); rt != nil {
		index, _ = rt.store.FirstIndex()
	}
	return index
}
