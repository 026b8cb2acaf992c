package network

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"namesrv/internal/util/sysio"
)

// The defaults of Linux, and those of Go for keep-alive probes.
const (
	firstTimeout   = 200 * time.Millisecond // until the first retransmission
	longestTimeout = 2 * time.Minute
	maxRetries     = 15
	orphanRetries  = 8 // after the program has closed the socket
	probeInterval  = 15 * time.Second
	maxProbes      = 9
)

// Conn is one end of a TCP connection.
type Conn struct {
	net       *Network
	owner     *Process
	port      uint16
	other     *Conn
	isDialed  bool  // by this end
	forgotten bool  // no packet passes any more
	closed    bool  // by the program; the kernel still sends what is left
	err       error // why the kernel has dropped the socket

	readable sync.Cond
	in       bytes.Buffer
	eof      bool
	seen     time.Time // when data arrived last
	deadline time.Time // for reads
	alarm    *time.Timer
	alarmAt  time.Time

	out     []byte
	sending bool // data or FIN is not acknowledged, and transmit will run
	isHeld  bool // the process is paused, and wrote or closed meanwhile
	retries int
	sender  *time.Timer

	prober *time.Timer
	probes int // without a response
}

func newConn(owner *Process, port uint16) *Conn {
	c := &Conn{net: owner.host.net, owner: owner, port: port, seen: time.Now()}
	c.readable.L = &c.net.mu
	owner.conns[c] = struct{}{}
	return c
}

// after runs do with the lock of the network. Each timer is used again, always for the same function.
func (c *Conn) after(timer **time.Timer, d time.Duration, do func(*Conn)) {
	if *timer != nil {
		(*timer).Reset(d)
		return
	}
	*timer = time.AfterFunc(d, func() {
		c.net.mu.Lock()
		defer c.net.mu.Unlock()
		if c.err == nil {
			do(c)
		}
	})
}

// Read implements net.Conn.
func (c *Conn) Read(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for {
		now := time.Now()
		switch {
		case c.closed:
			return 0, net.ErrClosed
		case c.owner.resumed != nil:
		case !c.deadline.IsZero() && !now.Before(c.deadline):
			return 0, os.ErrDeadlineExceeded
		case c.in.Len() > 0 && c.isDialed && c.owner.delaysResponses:
		case c.in.Len() > 0:
			return c.in.Read(b)
		case c.eof:
			return 0, io.EOF
		case c.err != nil:
			return 0, c.err
		case !c.deadline.IsZero() && (c.deadline.Before(c.alarmAt) || !c.alarmAt.After(now)):
			c.alarmAt = c.deadline
			c.after(&c.alarm, c.deadline.Sub(now), func(c *Conn) { c.readable.Broadcast() })
		}
		c.readable.Wait()
	}
}

// Write implements net.Conn.
func (c *Conn) Write(b []byte) (int, error) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	switch {
	case c.closed:
		return 0, net.ErrClosed
	case c.err != nil:
		return 0, c.err
	}
	c.out = append(c.out, b...)
	c.send()
	return len(b), nil
}

func (c *Conn) send() {
	switch {
	case c.isHeld:
	case c.owner.resumed != nil:
		c.isHeld, c.owner.held = true, append(c.owner.held, c)
	case !c.sending:
		c.sending = true
		c.after(&c.sender, c.net.delay(c.owner.host, c.other.owner.host), (*Conn).transmit)
	}
}

// transmit lets what was written arrive at the other end. Without an acknowledgement, nothing new is sent until a retransmission
// gets one.
func (c *Conn) transmit() {
	arrives, returns := c.reaches() && (len(c.out) <= mtu || !c.net.isNarrow(c.owner.host, c.other.owner.host)), c.other.reaches()
	isUnwanted := c.other.err != nil || c.other.closed && len(c.out) > 0
	if arrives && isUnwanted {
		c.other.fail(net.ErrClosed)
	} else if arrives && (returns || c.retries == 0) {
		c.deliver()
	}
	switch {
	case arrives && returns && isUnwanted:
		c.fail(sysio.ECONNRESET)
	case arrives && returns:
		c.sending, c.retries = false, 0
	case c.retries >= maxRetries, c.closed && c.retries >= orphanRetries:
		c.fail(sysio.ETIMEDOUT)
	default:
		c.after(&c.sender, min(firstTimeout<<c.retries, longestTimeout), (*Conn).transmit)
		c.retries++
	}
}

func (c *Conn) reaches() bool { return !c.forgotten && c.net.passes(c.owner.host, c.other.owner.host) }

func (c *Conn) deliver() {
	if len(c.out) > 0 {
		c.other.in.Write(c.out)
		c.other.seen, c.out = time.Now(), c.out[:0]
	}
	c.other.eof = c.closed
	c.other.readable.Broadcast()
}

func (c *Conn) keepAlive() { c.after(&c.prober, probeInterval, (*Conn).probe) }

func (c *Conn) probe() {
	switch {
	case c.closed:
		return
	case c.sending || time.Since(c.seen) < probeInterval:
		c.probes = 0
	case !c.reaches() || !c.other.reaches():
		if c.probes++; c.probes > maxProbes {
			c.fail(sysio.ETIMEDOUT)
		}
	case c.other.err != nil:
		c.fail(sysio.ECONNRESET)
	default:
		c.probes = 0
	}
	c.keepAlive()
}

// fail drops the socket without a packet.
func (c *Conn) fail(err error) {
	if c.err == nil {
		c.err = err
		delete(c.owner.conns, c)
		c.readable.Broadcast()
	}
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.close()
	return nil
}

func (c *Conn) close() {
	if !c.closed {
		c.closed = true
		delete(c.owner.conns, c)
		c.readable.Broadcast()
		c.send()
	}
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	if c.deadline = t; !t.IsZero() {
		c.readable.Broadcast()
	}
	return nil
}

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error { return c.SetReadDeadline(t) }

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(time.Time) error { return nil }

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.owner.addr(c.port) }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.other.LocalAddr() }

// SetKeepAliveConfig turns the probes on, with the default times.
func (c *Conn) SetKeepAliveConfig(net.KeepAliveConfig) error {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	c.keepAlive()
	return nil
}

// IsEstablished reports whether this end knows of no end of the connection.
func (c *Conn) IsEstablished() bool {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	return !c.closed && !c.eof && c.err == nil
}

// HasUnacknowledged reports whether the other end has not confirmed all data.
func (c *Conn) HasUnacknowledged() bool {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	return c.sending
}

// Silence returns for how long no data has arrived at this end.
func (c *Conn) Silence() time.Duration {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	return time.Since(c.seen)
}

// Other returns the other end, for checks.
func (c *Conn) Other() *Conn { return c.other }
