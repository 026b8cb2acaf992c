package members

import (
	"context"
	"strings"

	"github.com/hashicorp/raft"

	"namesrv/admin/api"
	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
)

// find finds a member by its member ID or its node ID. It fails if several members have that node ID.
func find(all applier.Members, id string) (raft.Server, error) {
	if s, ok := all.Find(id); ok {
		return s, nil
	}
	switch found := all.Only(hasNodeID(id)); len(found) {
	case 1:
		return found[0], nil
	case 0:
		var nodes []string
		for _, s := range all {
			nodes = append(nodes, applier.NodeOf(s.ID))
		}
		return raft.Server{}, errs.Refusal("", "unknown member %q (members: %s)", id, strings.Join(nodes, ", "))
	default:
		ids := strings.Join(found.IDs(), ", ")
		return raft.Server{}, errs.Refusal("", "node ID %q matches several members: specify one of %s", id, ids)
	}
}

func hasNodeID(id string) func(raft.Server) bool {
	return func(s raft.Server) bool { return applier.NodeOf(s.ID) == id }
}

func peerOf(s raft.Server) errs.Peer {
	return errs.Peer{Node: applier.NodeOf(s.ID), Address: string(s.Address)}
}

func changeOf(s raft.Server, outcome string) api.Change {
	return api.Change{Member: string(s.ID), ID: applier.NodeOf(s.ID), Outcome: outcome}
}

// unreachable returns those of the given members that do not respond now.
func (m *Manager) unreachable(ctx context.Context, all applier.Members) (down applier.Members) {
	for i, status := range m.Statuses.OfAll(ctx, all) {
		if status == nil {
			down = append(down, all[i])
		}
	}
	return down
}

func (m *Manager) responds(ctx context.Context, s raft.Server) bool {
	_, err := m.Statuses.Of(ctx, s, 0)
	return err == nil
}
