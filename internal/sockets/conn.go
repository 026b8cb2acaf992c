package sockets

import (
	"context"
	"net"
	"sync"
	"syscall"
)

// maxGrowth is how many times the normal size of its receive buffer a new connection may use.
const maxGrowth = 4

// usualSize is the default size of a receive buffer on Linux, in bytes.
const usualSize = 128 << 10

// conn is a TCP connection whose memory in the kernel is limited.
type conn struct {
	*net.TCPConn
	orphans *orphanLimit
	closing sync.Once
}

func newConn(tcp *net.TCPConn, orphans *orphanLimit) *conn {
	c := &conn{TCPConn: tcp, orphans: orphans}
	watched.add(c)
	return c
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.closing.Do(func() {
		watched.remove(c)
		if Measure(c).Received > maxOrphanBytes || !c.orphans.allow() {
			_ = c.SetLinger(0) // makes Close reset the connection
		}
	})
	return c.TCPConn.Close()
}

// NewListener returns a listener whose connections take a limited amount of memory in the kernel.
func NewListener(l *net.TCPListener) net.Listener { return &listener{TCPListener: l} }

type listener struct {
	*net.TCPListener
	orphans orphanLimit
}

// Accept implements net.Listener. It resets connections whose receive buffer has grown too much while they waited.
//
// Locking the buffer of the listener would be simpler. However, Linux would then choose a small TCP window scale, which
// cannot change later, and transfers over long distances would be slow.
func (l *listener) Accept() (net.Conn, error) {
	for {
		tcp, err := l.AcceptTCP()
		if err != nil {
			return nil, err
		}
		Control(tcp, lockBuffer)
		if !hasGrown(Measure(tcp), Measure(l).ReceiveBuffer) {
			return newConn(tcp, &l.orphans), nil
		}
		_, _ = tcp.SetLinger(0), tcp.Close()
	}
}

// hasGrown reports whether a receive buffer is much larger than its normal size, which is 0 if it is unknown.
func hasGrown(m Memory, normal int) bool {
	return normal > 0 && (m.Received > maxGrowth*normal || m.ReceiveBuffer > maxGrowth*max(normal, usualSize))
}

// dialedOrphans is the limit for all connections from Dial.
var dialedOrphans orphanLimit

// Dial opens a TCP connection that takes a limited amount of memory in the kernel.
func Dial(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { lockBuffer(int(fd)) })
	}}
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return newConn(nc.(*net.TCPConn), &dialedOrphans), nil
}

// Trust lets the receive buffer of a connection grow without a limit, which makes transfers over long distances faster.
func Trust(nc net.Conn) {
	Unwatch(nc)
	Control(nc, unlockBuffer)
}

// Unwatch stops measuring the receive buffer of a connection. It is for callers that have a limit of their own.
func Unwatch(nc net.Conn) {
	if c, ok := nc.(*conn); ok {
		watched.remove(c)
	}
}
