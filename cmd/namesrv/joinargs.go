package main

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/membership"
	"namesrv/internal/util/hostport"
)

// joinRequest parses the command line of "cluster join".
func joinRequest(c *cli.Context) (api.JoinRequest, error) {
	req := api.JoinRequest{Replace: c.Bool(flagReplace), Replica: c.Bool(flagReplica)}
	if c.NArg() > 1 {
		req.ID = c.Args().First()
	}
	if strings.Contains(req.ID, ":") {
		return req, cliutil.Usagef(c, "%q is not a node ID: specify one PEER_ADDR, after the ID", req.ID)
	}
	addr, err := hostport.ParseWithDefault(c.Args().Get(c.NArg()-1), membership.DefaultPeerPort)
	if err != nil {
		return req, cliutil.Usagef(c, "PEER_ADDR: %v", err)
	}
	req.Address = addr.String()
	return req, nil
}

// storedJoinRequest returns a request with a member's stored address if the only argument of a replacement is that member's
// node ID. The argument is tried as a host name first, because the name may have moved to a new machine.
func storedJoinRequest(
	ctx context.Context, c *cli.Context, peer *client.Client, req api.JoinRequest,
) (_ api.JoinRequest, found bool) {
	if !req.Replace || c.NArg() != 1 {
		return req, false
	}
	members, _ := peer.Members(ctx) // the join itself reports what is wrong with the cluster
	for _, m := range members {
		if m.ID == c.Args().First() && m.Peer != req.Address {
			req.ID, req.Address = m.ID, m.Peer
			return req, true
		}
	}
	return req, false
}
