package remoting

import (
	"net"
)

// dropUnsent makes the kernel reset a connection when it is closed, if the client has not read its responses. The kernel would
// otherwise keep them for minutes, outside every limit.
func dropUnsent(nc net.Conn) {
	if tcp, ok := nc.(*net.TCPConn); ok && hasUnsent(tcp) {
		_ = tcp.SetLinger(0)
	}
}

// userSocket is a connection whose TCP does not run in the kernel, so that it has no file descriptor to ask.
type userSocket interface {
	HasUnacknowledged() bool
}
