package discovery

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/hostport"
)

// OthersAreRefusedAt implements cluster.Node.OthersAreRefusedAt.
func (v *AddressVerifier) OthersAreRefusedAt(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, v.Limits.Connect)
	defer cancel()
	target, _ := hostport.Parse(addr)
	remote := v.checkers().Only(func(s raft.Server) bool { // a redirect may not apply to connections from its own host
		own, _ := hostport.Parse(string(s.Address))
		return own.Host != target.Host
	})
	statuses := fanout.Map(remote, func(s raft.Server) transport.Status {
		response, err := v.Network.Call(ctx, string(s.ID), string(s.Address), transport.KindCheckPort, []byte(addr))
		if err != nil {
			return transport.StatusUnreachable
		}
		return response.Status
	})
	return slices.Contains(statuses, transport.StatusOK) && !slices.Contains(statuses, transport.StatusError)
}

// ServeCheckPort succeeds if the address in the request refuses this peer's connections.
func (v *AddressVerifier) ServeCheckPort(ctx context.Context, req transport.Request) transport.Response {
	if !v.Network.IsRefusedAt(ctx, string(req.Payload)) {
		return rpc.Failure(errors.New("the address does not refuse connections"), transport.StatusError)
	}
	return transport.Response{}
}
