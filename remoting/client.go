package remoting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/internal/util/sysio"
	"namesrv/remoting/protocol"
)

// ErrClientClosed is returned by calls of a closed client, including those that were running when it was closed.
var ErrClientClosed = errors.New("remoting client closed")

// maxLinks is how many connections a client can have, so that they do not use up the file descriptors of the name server.
// To open another one, the client closes an unused one. If all are in use, the call fails.
const maxLinks = 512

// ErrClientBusy says that a request was not sent, because the client has too many connections in use.
var ErrClientBusy = errors.New("calls to too many other addresses are running")

// ErrNoResponse means that a call timed out on a connection that was accepted and is still open, as happens while the
// server's process is paused. It wraps [context.DeadlineExceeded].
var ErrNoResponse = fmt.Errorf("%w on an open connection", context.DeadlineExceeded)

// errSilent ends a connection that a proxy may have forgotten, or on which TCP pauses for long after an outage.
var errSilent = errors.New("no answers on this connection")

// ClientConfig configures a Client. The zero value of each field means its default.
type ClientConfig struct {
	// Dial connects to an address, and must return when ctx ends. If Dial is nil, the client uses TCP.
	Dial func(ctx context.Context, addr string) (net.Conn, error)

	Timeout     time.Duration // time limit for each call, and for establishing a connection; 0 means 3 s
	IdleTimeout time.Duration // time after which an unused connection is closed; must be longer than Timeout; 0 means 120 s
	MaxFrame    int           // largest answer in bytes; 0 means 16 MiB
	NoReuse     bool          // give each call its own connection, and close it afterwards
}

// Client sends requests. It has one connection to each address, which the first call to the address establishes. If the
// connection breaks, the next call establishes a new one.
type Client struct {
	cfg        ClientConfig
	lastOpaque atomic.Int32
	ctx        context.Context // this context ends when Close is called
	cancel     context.CancelCauseFunc
	wg         sync.WaitGroup // waits for the goroutines of all connections

	mu    sync.Mutex // this mutex guards links
	links map[linkKey]*clientConn
}

// linkKey identifies the calls that share a connection.
type linkKey struct {
	addr   string
	opaque int32 // of the only call, with NoReuse
}

// NewClient returns a client without connections.
func NewClient(cfg ClientConfig) *Client {
	cfg.Timeout = cmp.Or(cfg.Timeout, 3*time.Second)
	cfg.IdleTimeout = cmp.Or(cfg.IdleTimeout, 120*time.Second)
	cfg.MaxFrame = cmp.Or(cfg.MaxFrame, protocol.MaxFrame)
	if cfg.Dial == nil {
		cfg.Dial = sysio.OrKernel(nil).Dial
	}
	c := &Client{cfg: cfg, links: map[linkKey]*clientConn{}}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	return c
}

// InvokeSync sends a request and waits for the response, until ctx ends or the client's Timeout has passed. It does not
// change cmd, but sends a copy with a new Opaque. If the response contains an error code, InvokeSync returns the response,
// and nil as the error. If InvokeSync returns an error, the server may have executed the request nevertheless.
func (c *Client) InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	return c.invoke(ctx, addr, *cmd)
}

// InvokeOneway sends a request that the server does not answer. It returns as soon as the request is in the send buffer
// of the operating system, so the server may never receive it.
func (c *Client) InvokeOneway(ctx context.Context, addr string, cmd *protocol.Command) error {
	request := *cmd
	request.Flag |= protocol.FlagOneWay
	_, err := c.invoke(ctx, addr, request)
	return err
}

func (c *Client) invoke(ctx context.Context, addr string, request protocol.Command) (response *protocol.Command, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	request.Opaque = c.lastOpaque.Add(1)
	key := linkKey{addr: addr}
	if c.cfg.NoReuse {
		key.opaque = request.Opaque
	}
	l, err := c.acquire(key)
	if err != nil {
		return nil, err
	}
	defer c.release(l)
	select {
	case <-l.ready:
		response, err = l.invoke(ctx, &request)
	case <-l.ctx.Done():
		err = context.Cause(l.ctx)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if errors.Is(err, context.DeadlineExceeded) && l.isOpen() {
		err = ErrNoResponse
	}
	if err != nil {
		return nil, fmt.Errorf("%s to %s: %w", request.Code, addr, err)
	}
	return response, nil
}

// acquire returns the connection for a key. If there is none, it returns a new one that is not established yet. When the
// caller has received the response to its request, or has given up, it must pass the connection to release.
func (c *Client) acquire(key linkKey) (*clientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return nil, ErrClientClosed
	}
	l := c.links[key]
	if l != nil && l.isSilentFor(c.cfg.Timeout) {
		l.end(errSilent)
	}
	if l == nil || l.ctx.Err() != nil { // a connection that has ended stays in the map for a moment, but cannot be used any more
		if len(c.links) >= maxLinks && !c.closeUnusedLocked() {
			return nil, ErrClientBusy
		}
		l = &clientConn{ready: make(chan struct{})}
		l.ctx, l.end = context.WithCancelCause(c.ctx)
		c.links[key] = l
		c.wg.Go(func() {
			l.end(l.run(&c.cfg, key.addr))
			c.forget(key, l)
		})
	}
	l.users++
	return l, nil
}

// release ends a call.
func (c *Client) release(l *clientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.users--; l.users == 0 && c.cfg.NoReuse {
		l.end(nil)
	}
}

// closeUnusedLocked closes one connection on which no call is running. It returns false if there is none.
func (c *Client) closeUnusedLocked() bool {
	for key, l := range c.links {
		if l.users == 0 {
			l.end(nil)
			delete(c.links, key)
			return true
		}
	}
	return false
}

// forget removes a closed connection from the client, so that the next call to its address establishes a new one.
func (c *Client) forget(key linkKey, l *clientConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.links[key] == l {
		delete(c.links, key)
	}
}

// Close closes all connections, and waits for their goroutines. Running calls fail with ErrClientClosed. It may be called
// more than once.
func (c *Client) Close() {
	c.mu.Lock()
	c.cancel(ErrClientClosed)
	c.mu.Unlock()
	c.wg.Wait()
}
