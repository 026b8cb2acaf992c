package main

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/internal/hostport"
	"namesrv/internal/membership"
)

// joinRequest parses the command line of "cluster join".
func joinRequest(c *cli.Context) (membership.JoinRequest, error) {
	req := membership.JoinRequest{Replace: c.Bool(flagReplace), Replica: c.Bool(flagReplica)}
	if c.NArg() > 1 {
		req.ID = c.Args().First()
	}
	if strings.Contains(req.ID, ":") {
		return req, kit.Usagef(c, "%q is not a node ID: specify one PEER_ADDR, after the ID", req.ID)
	}
	addr, err := parsePeerAddress(c.Args().Get(c.NArg() - 1))
	if err != nil {
		return req, kit.Usagef(c, "PEER_ADDR: %v", err)
	}
	req.Address = addr.String()
	return req, nil
}

// parsePeerAddress parses HOST[:PORT]. An IPv6 address always needs brackets, because its last group could be a port.
func parsePeerAddress(text string) (hostport.Addr, error) {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Is6() {
		return hostport.Addr{}, fmt.Errorf("%q: an IPv6 address needs brackets, as in [ADDRESS] or [ADDRESS]:PORT", text)
	}
	isNumber := strings.Trim(text, "0123456789") == ""
	if lacksPort := !strings.Contains(text, ":") || strings.HasSuffix(text, "]"); lacksPort && !isNumber {
		text = fmt.Sprintf("%s:%d", text, membership.DefaultPeerPort)
	}
	return hostport.Parse(text)
}
