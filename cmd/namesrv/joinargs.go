package main

import (
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/membership"
	"namesrv/internal/util/hostport"
)

// joinRequest parses the command line of "cluster join".
func joinRequest(c *cli.Context) (membership.JoinRequest, error) {
	req := membership.JoinRequest{Replace: c.Bool(flagReplace), Replica: c.Bool(flagReplica)}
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
