package sockets

import (
	"context"
	"net"
	"syscall"
)

// maxGrowth is how many times the normal size of its receive buffer a new connection may use.
const maxGrowth = 4

// usualSize is the default size of a receive buffer on Linux, in bytes.
const usualSize = 128 << 10

// Admit locks the receive buffer of a connection that l has just accepted, so that it keeps its present size. It returns
// false if the buffer has already grown too much while the connection waited. The caller must then close it.
//
// Locking the buffer of the listener would be simpler. However, Linux would then choose a small TCP window scale, which
// cannot change later, and transfers over long distances would be slow.
func Admit(l *net.TCPListener, c *net.TCPConn) bool {
	listener, err := l.SyscallConn()
	conn, err2 := c.SyscallConn()
	if err != nil || err2 != nil {
		return false
	}
	setLock(conn, true)
	_, normal := bufferOf(listener)
	used, size := bufferOf(conn)
	return normal == 0 || used <= maxGrowth*normal && size <= maxGrowth*max(normal, usualSize)
}

// UnlockBuffer lets the receive buffer of a connection grow again, which makes transfers over long distances faster.
func UnlockBuffer(nc net.Conn) {
	if socket, ok := nc.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			setLock(raw, false)
		}
	}
}

// Dial opens a TCP connection whose receive buffer is locked before the first packet can arrive.
func Dial(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		setLock(raw, true)
		return nil
	}}
	return d.DialContext(ctx, "tcp", addr)
}
