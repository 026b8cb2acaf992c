package applier

import (
	"slices"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
)

// Raft does not distinguish a replica from a new member that waits for its vote. Therefore the leader logs the role first,
// and then the Raft configuration in which the member has no vote. No leader ever sees this configuration without the role.
// If the second step fails, the role has no effect, and the next configuration deletes it.

// IsReplica reports whether a member has no vote, and is not to get one by itself.
func (s State) IsReplica(member raft.Server) bool {
	return member.Suffrage != raft.Voter && s.HasReplicaRole(string(member.ID))
}

// HasReplicaRole reports whether the log says that a peer is a replica as soon as it is a member without a vote.
func (s State) HasReplicaRole(member string) bool { return slices.Contains(s.replicas, member) }

// Replicas returns the members that are replicas.
func (s State) Replicas() Members { return s.Conf.Members.Only(s.IsReplica) }

func (s *State) setRole(role *clusterpb.Role) {
	s.replicas = slices.DeleteFunc(slices.Clone(s.replicas), func(member string) bool { return member == role.Member })
	if role.Replica {
		s.replicas = append(s.replicas, role.Member)
		slices.Sort(s.replicas)
	}
}

// dropUnusedRoles deletes the role of all peers that are voters, or no members.
func (s *State) dropUnusedRoles() { s.replicas = s.Replicas().IDs() }
