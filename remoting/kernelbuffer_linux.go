package remoting

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// maxInKernel is the maximum number of unsent bytes in the kernel, for each connection.
const maxInKernel = 128 << 10

// limitKernelBuffer limits the unsent bytes that the kernel buffers for a connection. By default, the kernel buffers up
// to 4 MiB for a client that does not read, and keeps them for minutes after the connection is closed. The memory
// budget of the server does not include these bytes.
func limitKernelBuffer(nc net.Conn) {
	withSocket(nc, func(fd int) { // the error is ignored, because the server also works without the option
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxInKernel)
	})
}

// sinceLastData returns how long ago the kernel last received data on a connection, or 0 if this is unknown.
func sinceLastData(nc net.Conn) (ago time.Duration) {
	withSocket(nc, func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			ago = time.Duration(info.Last_data_recv) * time.Millisecond
		}
	})
	return ago
}

// hasUnread reports whether the kernel has received data on a connection that this process has not read yet.
func hasUnread(nc net.Conn) (found bool) {
	withSocket(nc, func(fd int) {
		n, err := unix.IoctlGetUint32(fd, unix.SIOCINQ)
		found = err == nil && n > 0
	})
	return found
}

// withSocket calls use with the file descriptor of a TCP connection. It does nothing for other or closed connections.
func withSocket(nc net.Conn, use func(fd int)) {
	tcp, ok := nc.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
