package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"namesrv/cluster/clusterpb"
)

// lateLocal calls expire after the last read of a handshake.
type lateLocal struct {
	testLocal
	expire func()
}

func (l lateLocal) Contradicts(*clusterpb.Position) bool {
	l.expire()
	return false
}

// TestTimeoutAtTheEndOfAHandshake checks that dial does not return a connection that its timeout has closed.
func TestTimeoutAtTheEndOfAHandshake(t *testing.T) {
	ctx, expire := context.WithCancel(t.Context())
	from, to := start(t, lateLocal{testLocal{"n1-1", "ours"}, expire}), start(t, testLocal{"n2-1", "ours"})
	if _, _, err := from.dial(ctx, to.cfg.Advertise, connRequests, "n2-1"); !errors.Is(err, context.Canceled) {
		t.Errorf("dial returned %v, want the error of its context", err)
	}
}

func TestHTTPPortIsNotAnUntrustedPeer(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	from := start(t, testLocal{"n1-1", "ours"})
	_, _, err := from.dialWith(t.Context(), new(tls.Config), server.Listener.Addr().String(), connRequests, "")
	if !errors.Is(err, ErrNoPeer) {
		t.Errorf("got %v, want ErrNoPeer", err)
	}
}

// TestHTTPPortRespondsToAHello promises that a peer without TLS does not wait for its timeout at an HTTP port.
func TestHTTPPortRespondsToAHello(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	hello := start(t, testLocal{"n1-1", "ours"}).hello("")
	hello.Process = 1 // a random number can contain a line feed
	c, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(handshakeTimeout))
	if _, err := exchangeHello(c, connRequests, hello); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v, want an invalid response", err)
	}
}
