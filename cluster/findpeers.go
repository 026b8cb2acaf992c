package cluster

import (
	"fmt"
	"slices"
	"time"
)

// peerFinder asks the peers in Config.Join for their addresses and for the UUID of their cluster. A member does this
// after each start.
//
// The addresses in the member's Raft configuration can be outdated. The UUIDs show whether an operator has formed a new
// cluster from the data of another member. This member must then stop. Otherwise, the members of the old cluster could
// elect a leader and serve old data.
type peerFinder struct {
	node     *Node
	foundOwn bool // whether at least one peer of this member's cluster has answered
}

// find asks each peer in Config.Join once for its address and its cluster. It returns [ErrOtherCluster] if one of them
// belongs to another cluster, unless a peer of this member's own cluster has answered, too.
func (f *peerFinder) find() error {
	n := f.node
	id := n.dir.Identity()
	replies, _ := n.introduceAll(n.ctx, n.cfg.Join)
	var other error
	for i, p := range replies {
		switch {
		case p == nil || p.Cluster == "":
		case p.Cluster == id.UUID:
			f.foundOwn = true
			n.network.LearnAddress(p.Member, p.Address)
		case slices.Contains(id.Former, p.Cluster):
			n.log.Warn("a peer still has the data directory of the cluster from which this one was recovered", "peer", n.cfg.Join[i], "cluster", p.Cluster)
		default:
			text := fmt.Sprintf("%s belongs to cluster %s, but peer %s to cluster %s", n.cfg.DataDir, id.UUID, n.cfg.Join[i], p.Cluster)
			other = &Error{Kind: ErrOtherCluster, Reason: OtherCluster, Address: n.cfg.Join[i], Text: text}
		}
	}
	if other != nil && f.foundOwn {
		n.log.Warn("a peer belongs to another cluster", "error", other)
		return nil
	}
	return other
}

// run searches for the peers in Config.Join until this member has caught up with a leader and has found another peer of
// its cluster. It tries again and again, because other peers can start later than this one.
func (f *peerFinder) run() {
	n := f.node
	for pause := time.Second; sleep(n.ctx, pause); pause = min(2*pause, time.Minute) {
		if n.HasBeenCurrent() && (f.foundOwn || len(n.members().Voters()) > 1) {
			return
		}
		if err := f.find(); err != nil {
			n.stopWithError(err)
			return
		}
	}
}
