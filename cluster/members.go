package cluster

import (
	"strings"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/machine"
)

// findByID finds a member by its member ID or by its node ID. It returns an error if several members have this node ID.
func findByID(m machine.Members, id string) (raft.Server, error) {
	if s, ok := m.Find(id); ok {
		return s, nil
	}
	var nodes []string
	for _, s := range m {
		nodes = append(nodes, nodeOf(s.ID))
	}
	switch found := m.Only(func(s raft.Server) bool { return nodeOf(s.ID) == id }); len(found) {
	case 1:
		return found[0], nil
	case 0:
		return raft.Server{}, errs.Refusal("", "no member is called %q: there are %s", id, strings.Join(nodes, ", "))
	default:
		return raft.Server{}, errs.Refusal("", "%q is the node ID of several members: name one of %s", id, strings.Join(found.IDs(), ", "))
	}
}

func nodeOf[ID ~string](member ID) string { return machine.NodeOf(string(member)) }

// NodeID returns the node ID in a member ID.
func NodeID(member string) string { return nodeOf(member) }
