package remoting

import (
	"net"
	"syscall"
)

// control calls use with the file descriptor of a connection. It does nothing if the connection is closed, or has none.
func control(nc net.Conn, use func(fd int)) {
	socket, ok := nc.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}

// dropUnsent makes the kernel reset a connection when it is closed, if the client has not read its answers. The kernel would
// otherwise keep them for minutes, outside every limit.
func dropUnsent(nc net.Conn) {
	if tcp, ok := nc.(*net.TCPConn); ok && hasUnsent(tcp) {
		_ = tcp.SetLinger(0)
	}
}

// userSocket is a connection whose TCP does not run in the kernel, so that it has no file descriptor to ask.
type userSocket interface {
	IsEstablished() bool
	HasUnacknowledged() bool
}
