package cluster

import (
	"context"
	"encoding/binary"
	"fmt"

	"namesrv/cluster/disk"
	"namesrv/cluster/internal/checksum"
	"namesrv/cluster/internal/discovery"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/failover"
	"namesrv/cluster/internal/members"
	"namesrv/cluster/internal/messages"
	"namesrv/cluster/internal/reads"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/transport"
)

// peerServer implements transport.LocalMember. It routes the requests of other peers to the components.
type peerServer struct {
	wasMember bool
	dir       *disk.Dir
	state     *raftState
	levels    *featureLevels
	stopper   *stopper
	statuses  *statusExchange
	reads     *reads.Reader
	writes    *writes.Writer
	messenger *messages.Messenger
	checksums *checksum.Verifier
	failover  *failover.Failover
	members   *members.Manager
	bootstrap *discovery.Bootstrap
	removal   *discovery.RemovalWatcher
	addresses *discovery.AddressVerifier
}

// Identity implements transport.LocalMember.
func (s *peerServer) Identity() (member, cluster string) {
	id := s.dir.Identity()
	return id.MemberID, id.UUID
}

// Levels implements transport.LocalMember.
func (s *peerServer) Levels() (known, cluster uint32) {
	return s.levels.own, s.levels.clusterLevel()
}

// CheckLevels implements transport.LocalMember.
func (s *peerServer) CheckLevels(member string, known, cluster uint32) error {
	return s.levels.checkPeer(member, known, cluster, s.state.Members().Has(member))
}

// Address implements transport.LocalMember.
func (s *peerServer) Address(member string) (addr string, ok bool) {
	found, ok := s.state.Members().Find(member)
	return string(found.Address), ok
}

// Duplicated implements transport.LocalMember.
func (s *peerServer) Duplicated(err *transport.DuplicateError) {
	s.stopper.Fail(s.stopper.yieldTo(err))
}

// Disconnected implements transport.LocalMember.
func (s *peerServer) Disconnected(member string) { s.failover.Crashes.Disconnected(member) }

// Serve implements transport.LocalMember.
func (s *peerServer) Serve(ctx context.Context, req transport.Request) transport.Response {
	switch req.Kind {
	case transport.KindIntroduce:
		return s.bootstrap.ServeIntroduce()
	case transport.KindAdmit:
		return s.bootstrap.ServeAdmit(req)
	case transport.KindDismiss:
		return s.removal.ServeDismiss(req)
	case transport.KindTerm:
		return transport.Response{Payload: binary.BigEndian.AppendUint64(nil, s.state.Term())}
	case transport.KindRevoke:
		s.reads.RevokeLease()
		return transport.Response{}
	case transport.KindStatus:
		return s.statuses.serve(ctx, req)
	case transport.KindEcho:
		return s.failover.Progress.ServeEcho(req)
	case transport.KindTrial:
		return s.failover.Progress.ServeTrial(ctx)
	case transport.KindMessage:
		return s.messenger.Serve(ctx, req)
	}
	if !s.state.Members().Has(req.From) {
		return rpc.Failure(fmt.Errorf("%w for %s, which is not a member", errs.ErrNoLeader, req.From), transport.StatusNoLeader)
	}
	switch req.Kind {
	case transport.KindReadIndex:
		return s.reads.Serve(ctx, req)
	case transport.KindPropose:
		return s.writes.Serve(ctx, req)
	case transport.KindRefused:
		return s.failover.Crashes.ServeRefused(ctx, req)
	case transport.KindSilent:
		return s.failover.Crashes.ServeSilent(ctx, req)
	case transport.KindChange:
		return s.members.Serve(ctx, req)
	case transport.KindConnect:
		return s.failover.Transfer.ServeConnect(ctx)
	case transport.KindCheckAddress:
		return s.addresses.Serve(ctx, req)
	case transport.KindCheckPort:
		return s.addresses.ServeCheckPort(ctx, req)
	case transport.KindChecksum:
		return s.checksums.ServeChecksum(ctx, req)
	case transport.KindComparison:
		return s.checksums.ServeResult(req)
	}
	return rpc.Failure(fmt.Errorf("unknown kind of request: %d", req.Kind), transport.StatusForbidden)
}
