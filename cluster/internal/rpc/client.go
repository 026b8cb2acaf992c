package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/transport"
	"namesrv/internal/util/wait"
)

// Client sends requests to other peers.
type Client struct {
	Network *transport.Network
	Limits  timing.Timeouts
	// Leader returns the leader if it is another member, and otherwise an error that wraps [errs.ErrNoLeader].
	// The context ends when another leader is known.
	Leader func() (leader raft.Server, tenure context.Context, err error)
}

// Call sends a request to a member.
func (c *Client) Call(ctx context.Context, to raft.Server, kind transport.Kind, payload []byte) (transport.Response, error) {
	return c.Network.Call(ctx, string(to.ID), string(to.Address), kind, payload)
}

// CallLeader sends a request to the leader, and stops waiting if that leader is replaced. An error wraps
// [errs.ErrNoLeader] if the leader has certainly not received the request, and otherwise [errs.ErrUnknownOutcome].
func (c *Client) CallLeader(ctx context.Context, kind transport.Kind, payload []byte) (transport.Response, error) {
	leader, tenure, err := c.Leader()
	if err != nil {
		return transport.Response{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(tenure, func() {
		if kind == transport.KindChange { // the request itself can replace the leader, which still reports the result
			wait.Until(ctx, c.Limits.RoundTrip, func() bool { return !c.responds(ctx, leader) })
		}
		cancel()
	})()
	if kind == transport.KindChange {
		go c.keepAlive(ctx, leader)
	}
	response, err := c.Call(ctx, leader, kind, payload)
	switch {
	case errors.Is(err, transport.ErrNotSent):
		return response, fmt.Errorf("%w: %w", errs.ErrNoLeader, err)
	case err != nil:
		return response, fmt.Errorf("%w: %w", errs.ErrUnknownOutcome, err)
	}
	return response, nil
}

// keepAlive sends short requests to a member until ctx ends. A membership change can take longer than the transport
// waits for any response before it gives the connection up.
func (c *Client) keepAlive(ctx context.Context, s raft.Server) {
	for wait.Sleep(ctx, c.Limits.Request) {
		c.responds(ctx, s)
	}
}

func (c *Client) responds(ctx context.Context, s raft.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, c.Limits.Request)
	defer cancel()
	return c.TermOf(ctx, s) != 0
}

// TermOf returns the current term of another member, or 0 if it does not respond.
func (c *Client) TermOf(ctx context.Context, s raft.Server) uint64 {
	r, err := c.Call(ctx, s, transport.KindTerm, nil)
	if err != nil || r.Status != transport.StatusOK || len(r.Payload) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(r.Payload)
}

// Introduce asks the peer at an address for its node ID, member ID, cluster and bootstrap settings.
func (c *Client) Introduce(ctx context.Context, addr string) (*clusterpb.Introduction, error) {
	// A new connection takes four round trips until the response, and a replica can be far away.
	ctx, cancel := context.WithTimeout(ctx, 2*c.Limits.Request)
	defer cancel()
	r, err := c.Network.CallAddress(ctx, addr, transport.KindIntroduce, nil)
	_, isUntrusted := errors.AsType[*transport.UntrustedError](err)
	switch {
	case transport.IsUnresolved(err):
		text := "the name of peer " + addr + " does not resolve"
		return nil, &errs.Error{Reason: errs.UnknownHost, Address: addr, Text: text}
	case isUntrusted:
		return nil, err // its text already contains the address
	case err != nil:
		return nil, fmt.Errorf("peer %s does not answer (%w)", addr, err)
	}
	p := new(clusterpb.Introduction)
	if err := proto.Unmarshal(r.Payload, p); err != nil || r.Status != transport.StatusOK || p.Member == "" {
		return nil, fmt.Errorf("the service at %s is not a compatible namesrv peer", addr)
	}
	return p, nil
}

// Admit tells the peer at an address that it belongs to a cluster from now on.
func (c *Client) Admit(ctx context.Context, addr string, cluster *clusterpb.Admit) error {
	raw, err := proto.Marshal(cluster)
	if err != nil {
		return err
	}
	r, err := c.Network.CallAddress(ctx, addr, transport.KindAdmit, raw)
	if err == nil {
		err = ErrorIn(r)
	}
	if err != nil {
		return fmt.Errorf("admit %s: %w", addr, err)
	}
	return nil
}
