package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/peer"
)

// Ask sends a message to the member with the given ID, or to the current leader if no ID is given. It returns the
// answer of the receiver's Config.HandlePeerMessage.
//
// If the direct way fails or is late, Ask also sends the message to the other voters, which pass it on. The receiver can
// therefore get a message several times, and newer messages before older ones.
//
// If there is no answer, the error wraps [ErrUnreachable], or [ErrNoLeader] if no ID is given. Ask returns this error
// within milliseconds if the receiver's port refuses connections, and otherwise at the deadline of ctx.
func (n *Node) Ask(ctx context.Context, receiver string, payload []byte) ([]byte, error) {
	if n.isReceiver(receiver) {
		return n.cfg.HandlePeerMessage(ctx, n.MemberID(), payload)
	}
	message, err := proto.Marshal(&clusterpb.Message{From: n.MemberID(), To: receiver, Payload: payload})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	state, direct := n.machine.Now(), cmp.Or(receiver, n.state.Leader())
	others := n.state.Members().Without(n.MemberID()).Only(func(s raft.Server) bool { return string(s.ID) == direct || !state.IsReplica(s) })
	patience := n.cfg.Profile.RoundTrip / 4
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/8)
	}
	directly, giveUp := context.WithTimeout(context.Background(), patience)
	defer func() { cancel(); giveUp() }() // an answer cancels the requests to the other members
	responses := make(chan peer.Response, len(others))
	for _, s := range others {
		go func() {
			if string(s.ID) != direct && others.Has(direct) {
				if <-directly.Done(); ctx.Err() != nil {
					responses <- peer.Response{Status: peer.StatusUnreachable}
					return
				}
			}
			responses <- n.sendMessage(ctx, s, message)
		}()
	}
	for range others {
		if r := <-responses; r.Status == peer.StatusOK || r.Status == peer.StatusError {
			return r.Payload, rpc.ErrorIn(r)
		}
		giveUp()
	}
	if receiver == "" {
		return nil, ErrNoLeader
	}
	return nil, ErrUnreachable
}

// HasAnsweredSince reports whether a member has answered a Raft heartbeat of this leader after the given time. If it has, but
// [Node.Ask] got no answer, the member is running, and it or its network link is overloaded.
func (n *Node) HasAnsweredSince(member string, since time.Time) bool {
	parts := n.state.running.Load()
	return parts != nil && parts.transport.HasAnsweredSince(raft.ServerID(member), since)
}

// RoundTrip returns the longest round trip between peers that the profile allows.
func (n *Node) RoundTrip() time.Duration { return n.cfg.Profile.RoundTrip }

// isReceiver reports whether a message is meant for this node. The receiver is a member ID, or "" for the current
// leader.
func (n *Node) isReceiver(receiver string) bool {
	return receiver == n.MemberID() || receiver == "" && n.IsLeader()
}

// sendMessage sends a message to a member, which answers it or passes it on to the receiver.
func (n *Node) sendMessage(ctx context.Context, s raft.Server, message []byte) peer.Response {
	response, err := n.peers.Call(ctx, s, peer.KindMessage, message)
	if errors.Is(err, peer.ErrConnectionLost) { // try again with a new connection, because the member may have been restarted
		response, err = n.peers.Call(ctx, s, peer.KindMessage, message)
	}
	if err != nil {
		return rpc.Failure(err, peer.StatusUnreachable)
	}
	return response
}

// serveMessage answers a message that another member has sent with [Node.Ask], or passes it on to its receiver. A
// message that was already passed on is not passed on again.
func (n *Node) serveMessage(ctx context.Context, req peer.Request) peer.Response {
	var in clusterpb.Message
	if err := proto.Unmarshal(req.Payload, &in); err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	if !n.state.Members().Has(in.From) {
		return rpc.Failure(fmt.Errorf("%s is no member", in.From), peer.StatusForbidden)
	}
	if !n.isReceiver(in.To) {
		to := in.To
		if to == "" {
			to = n.state.Leader()
		}
		receiver, ok := n.state.Members().Without(n.MemberID()).Find(to)
		if !ok || in.From != req.From {
			return peer.Response{Status: peer.StatusUnreachable}
		}
		return n.sendMessage(ctx, receiver, req.Payload)
	}
	answer, err := n.cfg.HandlePeerMessage(ctx, in.From, in.Payload)
	if err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	return peer.Response{Payload: answer}
}
