package remoting

import (
	"net"

	"golang.org/x/sys/unix"

	"namesrv/internal/util/socket"
)

// maxInKernel is the maximum number of unsent bytes in the kernel, for each connection. Bytes that are on their way do not
// count, so this does not slow down distant clients.
const maxInKernel = 32 << 10

// limitUnsent limits the unsent bytes that the kernel buffers for a connection. By default, the kernel buffers up to 4 MiB
// for a client that does not read. The error is ignored, because the server also works without the option.
func limitUnsent(nc net.Conn) {
	socket.Control(nc, func(fd int) { _ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxInKernel) })
}

// hasUnsent reports whether the kernel holds data of a connection for which the other end has no room.
func hasUnsent(nc net.Conn) bool { return holdsBytes(nc, unix.SIOCOUTQNSD) }

// hasUnacknowledged reports whether the other end has not confirmed all data of a connection.
func hasUnacknowledged(nc net.Conn) bool { return holdsBytes(nc, unix.SIOCOUTQ) }

// hasUnread reports whether the kernel holds data of a connection that the server has not read.
func hasUnread(nc net.Conn) bool { return holdsBytes(nc, unix.SIOCINQ) }

func holdsBytes(nc net.Conn, queue uint) (found bool) {
	socket.Control(nc, func(fd int) {
		bytes, _ := unix.IoctlGetUint32(fd, queue)
		found = bytes > 0
	})
	return found
}
