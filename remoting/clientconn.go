package remoting

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/internal/tlsutil/tlslimit"
	"namesrv/remoting/protocol"
)

// clientConn is the connection of a client to one address. When it has ended, the next call makes a new link.
type clientConn struct {
	ctx   context.Context         // this context ends with the connection; its cause is the error for running calls
	end   context.CancelCauseFunc // closes the connection
	ready chan struct{}           // this channel is closed when the connection is established
	nc    net.Conn                // network connection; set before the channel above is closed
	idle  time.Duration           // time after which the connection is closed if nobody uses it
	users int                     // number of running calls; guarded by Client.mu

	accepted atomic.Bool               // the TCP connection is established; a TLS handshake may still be running
	pending  atomic.Pointer[time.Time] // when the first request since the last response was sent

	writing sync.Mutex // this mutex is held while a request is written
	calls   sync.Map   // channels to the calls that wait for a response; key: Command.Opaque, value: chan *protocol.Command
}

// run connects to an address, and then passes answers to the calls that wait for them. It returns when the connection
// ends, with the error that has ended it.
func (c *clientConn) run(cfg *ClientConfig, addr string) error {
	ctx, cancel := context.WithTimeout(c.ctx, cfg.Timeout)
	nc, err := cfg.Dial(tlslimit.WithHandshakeHook(ctx, func() { c.accepted.Store(true) }), withBrackets(addr))
	cancel()
	if err != nil {
		return fmt.Errorf("cannot connect: %w", err)
	}
	closeConn := func() { _ = nc.Close() }
	defer closeConn()
	defer context.AfterFunc(c.ctx, closeConn)()
	c.nc, c.idle = nc, cfg.IdleTimeout
	c.accepted.Store(true)
	close(c.ready)
	in := newFrameReader(nc, cfg.MaxFrame)
	for {
		if err := c.receive(in); err != nil {
			err = fmt.Errorf("connection closed: %w", err)
			c.end(err) // before nc is closed: otherwise, a call that is writing would fail with "use of closed network connection"
			return err
		}
	}
}

// withBrackets returns an address in the form that package net needs. Brokers write an IPv6 address without brackets,
// as in fd00::1:10911. The port then follows the last colon.
func withBrackets(addr string) string {
	host, port, hasPort := strings.CutLast(addr, ":")
	if !hasPort || strings.HasPrefix(addr, "[") {
		return addr
	}
	return net.JoinHostPort(host, port)
}

// receive passes the next answer to the call that waits for it. If no complete answer has arrived, the method reads
// from the connection once instead. Frames are dropped if they are requests from the server, or answers for which no
// call waits any more.
func (c *clientConn) receive(in *frameReader) error {
	frame, memory, err := in.next()
	if err != nil {
		return err
	}
	if frame == nil {
		_ = c.nc.SetReadDeadline(time.Now().Add(c.idle))
		_, err := in.fill()
		return err
	}
	response := new(protocol.Command)
	if err := decode(response, frame, memory); err != nil || !response.IsResponse() {
		return err
	}
	c.pending.Store(nil)
	if call, waiting := c.calls.LoadAndDelete(response.Opaque); waiting {
		call.(chan *protocol.Command) <- response
	}
	return nil
}

// isOpen reports whether the other side has accepted the connection, and it has not ended since.
func (c *clientConn) isOpen() bool { return c.accepted.Load() && c.ctx.Err() == nil }

func (c *clientConn) isSilentFor(limit time.Duration) bool {
	since := c.pending.Load()
	return since != nil && time.Since(*since) > limit
}

// invoke sends a request, and waits for the response unless it is a one-way request.
func (c *clientConn) invoke(ctx context.Context, request *protocol.Command) (*protocol.Command, error) {
	response := make(chan *protocol.Command, 1)
	if !request.OneWay() {
		c.pending.CompareAndSwap(nil, new(time.Now()))
		c.calls.Store(request.Opaque, response)
		defer c.calls.Delete(request.Opaque)
	}
	if err := c.send(ctx, request); err != nil || request.OneWay() {
		return nil, err
	}
	select {
	case resp := <-response:
		return resp, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.ctx.Done():
	}
	select {
	case resp := <-response: // the response arrived just before the connection ended
		return resp, nil
	default:
		return nil, context.Cause(c.ctx)
	}
}

// send writes a request. A failed write ends the connection, because half a frame may have been sent.
func (c *clientConn) send(ctx context.Context, request *protocol.Command) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if ctx.Err() != nil { // an expired deadline would end the connection, and all other calls on it would fail
		return ctx.Err()
	}
	deadline, _ := ctx.Deadline()
	_ = c.nc.SetWriteDeadline(deadline)
	_ = c.nc.SetReadDeadline(time.Now().Add(c.idle))
	_, err := c.nc.Write(protocol.AppendFrame(nil, request))
	if err != nil {
		c.end(fmt.Errorf("connection closed: %w", err))
		return context.Cause(c.ctx)
	}
	return nil
}
