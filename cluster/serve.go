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
	"namesrv/cluster/peer"
)

// peerServer implements peer.LocalMember. It routes the requests of other peers to the components.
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
}

// Identity implements peer.LocalMember.
func (s *peerServer) Identity() (member, cluster string) {
	id := s.dir.Identity()
	return id.MemberID, id.UUID
}

// Levels implements peer.LocalMember.
func (s *peerServer) Levels() (known, cluster uint32) {
	return s.levels.own, s.levels.clusterLevel()
}

// CheckLevels implements peer.LocalMember.
func (s *peerServer) CheckLevels(member string, known, cluster uint32) error {
	return s.levels.checkPeer(member, known, cluster)
}

// Address implements peer.LocalMember.
func (s *peerServer) Address(member string) (addr string, ok bool) {
	found, ok := s.state.Members().Find(member)
	return string(found.Address), ok
}

// Duplicated implements peer.LocalMember.
func (s *peerServer) Duplicated(err *peer.DuplicateError) { s.stopper.Fail(err) }

// Disconnected implements peer.LocalMember.
func (s *peerServer) Disconnected(member string) { s.failover.Crashes.Disconnected(member) }

// Serve implements peer.LocalMember.
func (s *peerServer) Serve(ctx context.Context, req peer.Request) peer.Response {
	switch req.Kind {
	case peer.KindIntroduce:
		return s.bootstrap.ServeIntroduce()
	case peer.KindAdmit:
		return s.bootstrap.ServeAdmit(req)
	case peer.KindDismiss:
		return s.removal.ServeDismiss(req)
	case peer.KindTerm:
		return peer.Response{Payload: binary.BigEndian.AppendUint64(nil, s.state.Term())}
	case peer.KindRevoke:
		s.reads.RevokeLease()
		return peer.Response{}
	case peer.KindStatus:
		return s.statuses.serve(ctx, req)
	case peer.KindEcho:
		return s.failover.Progress.ServeEcho(req)
	case peer.KindTrial:
		return s.failover.Progress.ServeTrial(ctx)
	case peer.KindMessage:
		return s.messenger.Serve(ctx, req)
	}
	if !s.state.Members().Has(req.From) {
		return rpc.Failure(fmt.Errorf("%w for %s, which is not a member", errs.ErrNoLeader, req.From), peer.StatusNoLeader)
	}
	switch req.Kind {
	case peer.KindReadIndex:
		return s.reads.Serve(ctx, req)
	case peer.KindPropose:
		return s.writes.Serve(ctx, req)
	case peer.KindRefused:
		return s.failover.Crashes.ServeRefused(ctx, req)
	case peer.KindSilent:
		return s.failover.Crashes.ServeSilent(ctx, req)
	case peer.KindChange:
		return s.members.Serve(ctx, req)
	case peer.KindConnect:
		return s.failover.Transfer.ServeConnect(ctx)
	case peer.KindChecksum:
		return s.checksums.ServeChecksum(ctx, req)
	case peer.KindComparison:
		return s.checksums.ServeResult(req)
	}
	return rpc.Failure(fmt.Errorf("unknown kind of request: %d", req.Kind), peer.StatusForbidden)
}
