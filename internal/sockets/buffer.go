package sockets

import (
	"context"
	"net"
	"syscall"
)

// LockBuffer keeps the receive buffer of a connection at its present size, usually 128 KiB. It has an effect only on
// Linux 5.14 and later.
func LockBuffer(nc net.Conn) { setLockOf(nc, true) }

// UnlockBuffer undoes LockBuffer. A larger buffer makes transfers over long distances faster.
func UnlockBuffer(nc net.Conn) { setLockOf(nc, false) }

// Dial opens a TCP connection whose receive buffer is locked before the first packet can arrive.
func Dial(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		setLock(raw, true)
		return nil
	}}
	return d.DialContext(ctx, "tcp", addr)
}

func setLockOf(nc net.Conn, locked bool) {
	if socket, ok := nc.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			setLock(raw, locked)
		}
	}
}
