package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/url"

	"namesrv/internal/util/sysio"
)

// The default ports of a peer.
const (
	httpPort   = "9874"
	clientPort = "9876"
)

// withPortHint says which port is meant, if a call has got no response from namesrv and the port is the likely cause. No
// port is refused in advance, because a proxy can serve the HTTP API at any of them.
func (c *Client) withPortHint(err error) error {
	u, _ := url.Parse(c.base) // New has checked the URL
	var hint string
	switch {
	case errors.Is(err, context.Canceled), errors.As(err, new(*tls.CertificateVerificationError)):
		return err
	case u.Port() == "" && u.Scheme == "https":
		hint = "the URL has no port, so 443 was used"
	case u.Port() == "":
		hint = "the URL has no port, so 80 was used"
	case u.Port() == clientPort:
		hint = clientPort + " is usually the client port"
	case u.Port() != httpPort && (errors.Is(err, io.EOF) || errors.Is(err, sysio.ECONNRESET)):
		hint = "this may be the client port, which closes HTTP connections"
	default:
		return err
	}
	return fmt.Errorf("%w (%s: use the peer's HTTP port, which is %s unless changed with --admin-listen)",
		err, hint, httpPort)
}
