package cluster

import (
	"context"
	"strings"

	"github.com/hashicorp/raft"

	"namesrv/cluster/machine"
)

// enoughAgree asks all members at the same time, and reports whether at least the needed number of them agree. As soon
// as the result is certain, it cancels the remaining calls.
func enoughAgree(ctx context.Context, m machine.Members, needed int, ask func(context.Context, raft.Server) bool) bool {
	if needed <= 0 {
		return true
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan bool, len(m))
	for _, s := range m {
		go func() { answers <- ask(ctx, s) }()
	}
	for left := len(m); needed > 0 && needed <= left; left-- {
		select {
		case agrees := <-answers:
			if agrees {
				needed--
			}
		case <-ctx.Done():
			return false
		}
	}
	return needed == 0
}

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
		return raft.Server{}, refusal("", "no member is called %q: there are %s", id, strings.Join(nodes, ", "))
	default:
		return raft.Server{}, refusal("", "%q is the node ID of several members: name one of %s", id, strings.Join(found.IDs(), ", "))
	}
}

func nodeOf[ID ~string](member ID) string { return machine.NodeOf(string(member)) }

// NodeID returns the node ID in a member ID.
func NodeID(member string) string { return nodeOf(member) }
