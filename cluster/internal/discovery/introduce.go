package discovery

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"namesrv/admin/api"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
)

// ServeIntroduce tells another peer who this one is. While this peer is starting Raft in a new cluster, the response
// waits, because it could otherwise contain the UUID of the cluster, but not its members.
func (b *Bootstrap) ServeIntroduce() transport.Response {
	b.joining.Lock()
	defer b.joining.Unlock()
	id, join := b.Dir.Identity(), b.Join
	if id.Removed {
		join = nil // otherwise, empty peers would bootstrap a cluster with this one as a voter
	}
	return rpc.Success(&clusterpb.Introduction{
		Member: id.MemberID, Node: id.NodeID, Address: b.Advertise, Cluster: id.UUID, Former: id.Former,
		Join: join, Settings: b.Settings, Leader: b.Raft.Leader(), IsRehearsal: len(id.RehearsalOf) > 0,
		MemberSince: b.Applier.Now().Conf.MemberSince, Members: b.Raft.Members().IDs(), KnownLevel: b.KnownLevel,
		Announced: slices.Sorted(maps.Keys(b.Applier.Now().Peers)), LastIndex: b.Raft.LastIndex(),
		Expect: new(int32(b.Expect)),
	})
}

// ServeAdmit stores the cluster UUID from the request and starts Raft, so that the leader can add this peer as a member.
// It changes nothing if this peer already has a cluster UUID.
func (b *Bootstrap) ServeAdmit(req transport.Request) transport.Response {
	var in clusterpb.Admit
	if err := proto.Unmarshal(req.Payload, &in); err != nil || in.Cluster == "" {
		return rpc.Failure(fmt.Errorf("the request has no cluster ID (%v)", err), transport.StatusError)
	}
	if err := b.enter(&in); err != nil {
		b.Stopper.Fail(err)
		return rpc.Failure(err, transport.StatusError)
	}
	if own := b.Dir.Identity().UUID; own != in.Cluster {
		return rpc.Failure(fmt.Errorf("this peer belongs to cluster %s", own), transport.StatusError)
	}
	b.Log.Info("admitted", "cluster", in.Cluster)
	return transport.Response{}
}

// FindReplacements implements cluster.Node.FindReplacements.
func (b *Bootstrap) FindReplacements(ctx context.Context, all []api.Member) map[string]api.JoinRequest {
	var addrs []string
	for _, m := range all {
		if !m.Reachable {
			addrs = append(addrs, m.Peer)
		}
	}
	replies, _ := b.introduceAll(ctx, addrs)
	waiting := make(map[string]api.JoinRequest)
	for _, m := range all {
		for _, p := range replies {
			if p == nil || p.Cluster != "" {
				continue
			}
			hasNewID := !slices.ContainsFunc(all, func(other api.Member) bool { return other.ID == p.Node })
			if p.Node == m.ID || hasNewID && p.Address == m.Peer {
				waiting[m.Member] = api.JoinRequest{ID: p.Node, Address: p.Address, Replace: true, Replica: m.Replica}
			}
		}
	}
	return waiting
}

// LostDirectory implements cluster.Node.LostDirectory.
func (b *Bootstrap) LostDirectory(ctx context.Context) (replace api.JoinRequest, lost bool) {
	if id := b.Dir.Identity(); id.UUID != "" || id.Removed {
		return replace, false
	}
	replies, _ := b.introduceAll(ctx, b.Join)
	for _, p := range replies {
		lost = lost || b.hasHadLog(p) || slices.ContainsFunc(p.GetMembers(), b.isPredecessor)
	}
	return api.JoinRequest{ID: b.NodeID, Address: b.Advertise, Replace: true}, lost
}
