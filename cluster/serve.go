package cluster

import (
	"context"
	"encoding/binary"
	"fmt"

	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/peer"
)

// local implements peer.Local, through which package peer calls the Node.
type local struct{ node *Node }

var _ peer.Local = local{}

// Identity implements peer.Local.
func (l local) Identity() (member, cluster string) {
	id := l.node.dir.Identity()
	return id.MemberID, id.UUID
}

// Levels implements peer.Local.
func (l local) Levels() (known, cluster uint32) {
	return l.node.levels.own, l.node.levels.clusterLevel()
}

// CheckLevels implements peer.Local.
func (l local) CheckLevels(member string, known, cluster uint32) error {
	return l.node.levels.checkPeer(member, known, cluster)
}

// Address implements peer.Local.
func (l local) Address(member string) (addr string, ok bool) {
	s, ok := l.node.state.Members().Find(member)
	return string(s.Address), ok
}

// Duplicated implements peer.Local.
func (l local) Duplicated(err *peer.DuplicateError) { l.node.stopper.Fail(err) }

// Disconnected implements peer.Local.
func (l local) Disconnected(member string) { l.node.failover.Crashes.Disconnected(member) }

// Serve implements peer.Local.
func (l local) Serve(ctx context.Context, req peer.Request) peer.Response {
	n := l.node
	switch req.Kind {
	case peer.KindIntroduce:
		return n.discovery.Bootstrap.ServeIntroduce()
	case peer.KindAdmit:
		return n.discovery.Bootstrap.ServeAdmit(req)
	case peer.KindTerm:
		return peer.Response{Payload: binary.BigEndian.AppendUint64(nil, n.state.Term())}
	case peer.KindStatus:
		return n.statuses.serve(ctx, req)
	case peer.KindEcho:
		return n.failover.Progress.ServeEcho(req)
	case peer.KindTrial:
		return n.failover.Progress.ServeTrial(ctx)
	case peer.KindMessage:
		return n.messenger.Serve(ctx, req)
	}
	if !n.state.Members().Has(req.From) {
		return rpc.Failure(fmt.Errorf("%w for %s, which is no member", ErrNoLeader, req.From), peer.StatusNoLeader)
	}
	switch req.Kind {
	case peer.KindReadIndex:
		return n.reads.Serve(ctx, req)
	case peer.KindPropose:
		return n.writes.Serve(ctx, req)
	case peer.KindRefused:
		return n.failover.Crashes.ServeRefused(ctx, req)
	case peer.KindChange:
		return n.members.Serve(ctx, req)
	case peer.KindConnect:
		return n.failover.Transfer.ServeConnect(ctx)
	case peer.KindChecksum:
		return n.checksums.ServeChecksum(ctx, req)
	case peer.KindComparison:
		return n.checksums.ServeResult(req)
	}
	return rpc.Failure(fmt.Errorf("unknown kind of request: %d", req.Kind), peer.StatusForbidden)
}
