package socket

import (
	"net"
	"syscall"
	"time"
)

// Control calls use with the file descriptor of a connection. It does nothing if the connection is closed, or has none.
func Control(nc net.Conn, use func(fd int)) {
	socket, ok := nc.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}

// IsEstablished reports whether a TCP connection is still open at both ends. It is false as soon as the other end has
// hung up, even if its data is still unread, provided that the data fits into the receive buffer. On systems other than
// Linux and macOS, it is true until this end is closed.
func IsEstablished(nc net.Conn) bool {
	switch c := nc.(type) {
	case interface{ IsEstablished() bool }: // simulated
		return c.IsEstablished()
	case interface{ NetConn() net.Conn }: // TLS or another wrapper
		return IsEstablished(c.NetConn())
	case syscall.Conn:
		established := false // stays false if this end is closed
		Control(nc, func(fd int) { established = isEstablished(fd) })
		return established
	}
	return true
}

// RequestAge estimates how long ago the other end sent its current request, and errs on the long side. The kernel keeps
// counting while this process is paused. ok is false if the connection is closed or reset, and on systems other than
// Linux.
func RequestAge(nc net.Conn) (age time.Duration, ok bool) {
	if wrapper, isWrapper := nc.(interface{ NetConn() net.Conn }); isWrapper {
		return RequestAge(wrapper.NetConn())
	}
	Control(nc, func(fd int) { age, ok = requestAge(fd) })
	return age, ok
}
