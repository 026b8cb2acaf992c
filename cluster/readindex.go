package cluster

import (
	"sync/atomic"

	"namesrv/cluster/machine"
)

// IsSoleMember reports whether this node is the only member of its cluster. If so, local reads are linearizable. With a
// second member, they are not, even if it has no vote: a client could read a new entry there before this node has
// applied it.
func (n *Node) IsSoleMember() bool {
	return !n.health.IsRemoved() && n.IsLeader() && n.sole.holds()
}

// soleMember stores whether this node is the only member of its cluster. The only member is the leader, so no other
// node can add members. Therefore the stored value is correct, except while this node changes the Raft configuration.
type soleMember struct {
	is       atomic.Bool
	changing atomic.Int32 // counts the changes of the Raft configuration that have begun and are not known to have ended
}

func (s *soleMember) holds() bool { return s.changing.Load() == 0 && s.is.Load() }

// setMembers stores whether this node is the only member. It must be called when this node has become the leader, and
// when it has changed the Raft configuration.
func (s *soleMember) setMembers(all machine.Members, self string) {
	s.is.Store(len(all) == 1 && all.Has(self))
}
