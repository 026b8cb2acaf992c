package applier

import (
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
)

// Skip counts a log entry as applied, without its effect. Only a recovery may do this, because the state then differs from that
// of the other members.
func (a *Applier) Skip(index uint64) { a.Applied.setApplied(index) }

// Refound makes the state that of a new cluster with the given UUID. conf must contain only this member, and applied is the
// index of the last entry in the old log.
func (a *Applier) Refound(uuid string, conf raft.Configuration, applied uint64) {
	const index = 1 // log index at which Raft stores the configuration with this peer as the only member
	a.changeState(func(s *State) {
		s.Cluster = uuid
		peers := make(map[string]*clusterpb.Peer)
		if self := s.Peers[a.member]; self != nil {
			peers[a.member] = self
		}
		s.Peers, s.replicas = peers, nil
		s.Conf = Configuration{}.next(index, MembersOf(conf), a.member)
	})
	a.Applied.setApplied(applied)
}
