package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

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
	s, ok := l.node.members().Find(member)
	return string(s.Address), ok
}

// Duplicated implements peer.Local.
func (l local) Duplicated(err *peer.DuplicateError) { l.node.stopWithError(err) }

// Serve implements peer.Local.
func (l local) Serve(ctx context.Context, req peer.Request) peer.Response {
	n := l.node
	switch req.Kind {
	case peer.KindIntroduce:
		return n.serveIntroduce()
	case peer.KindAdmit:
		return n.serveAdmit(req)
	case peer.KindTerm:
		term, _ := n.lastEntry()
		return peer.Response{Payload: binary.BigEndian.AppendUint64(nil, term)}
	case peer.KindStatus:
		return n.serveStatus(ctx, req)
	case peer.KindEcho:
		return n.serveEcho(req)
	case peer.KindTrial:
		return n.serveTrial(ctx)
	case peer.KindMessage:
		return n.serveMessage(ctx, req)
	}
	if !n.members().Has(req.From) {
		return errorResponse(fmt.Errorf("%w for %s, which is no member", ErrNoLeader, req.From), peer.StatusNoLeader)
	}
	switch req.Kind {
	case peer.KindReadIndex:
		return n.serveReadIndex(ctx, req)
	case peer.KindPropose:
		return n.servePropose(ctx, req)
	case peer.KindRefused:
		return n.serveRefused(ctx, req)
	case peer.KindChange:
		return n.serveChange(ctx, req)
	case peer.KindConnect:
		return n.serveConnect(ctx)
	case peer.KindChecksum:
		return n.serveChecksum(ctx, req)
	case peer.KindComparison:
		return n.serveComparison(req)
	}
	return errorResponse(fmt.Errorf("unknown kind of request: %d", req.Kind), peer.StatusForbidden)
}

// responseOf returns the response to a request that has succeeded. The response contains the message m.
func responseOf(m proto.Message) peer.Response {
	raw, err := proto.Marshal(m)
	if err != nil {
		return errorResponse(err, peer.StatusError)
	}
	return peer.Response{Payload: raw}
}

// decodeResponse decodes the payload of a response into m. If sending the request has failed, the caller passes the
// error. In this case, or if the response contains an error, decodeResponse only returns this error.
func decodeResponse(r peer.Response, err error, m proto.Message) error {
	if err == nil {
		err = responseError(r)
	}
	if err != nil {
		return err
	}
	return proto.Unmarshal(r.Payload, m)
}

// call sends a request to a member.
func (n *Node) call(ctx context.Context, s raft.Server, kind peer.Kind, payload []byte) (peer.Response, error) {
	return n.network.Call(ctx, string(s.ID), string(s.Address), kind, payload)
}

// callLeader sends a request to the current leader. If this fails, the error wraps [ErrNoLeader] if the leader has
// certainly not received the request, and otherwise [ErrUnknownOutcome].
func (n *Node) callLeader(ctx context.Context, kind peer.Kind, payload []byte) (peer.Response, error) {
	r := n.raft()
	if r == nil {
		return peer.Response{}, n.noLeader()
	}
	addr, id := r.LeaderWithID()
	if id == "" || string(id) == n.MemberID() {
		return peer.Response{}, ErrNoLeader
	}
	response, err := n.network.Call(ctx, string(id), string(addr), kind, payload)
	if errors.Is(err, peer.ErrNotSent) {
		return response, fmt.Errorf("%w: %w", ErrNoLeader, err)
	}
	if err != nil {
		return response, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	return response, nil
}
