package remoting

import (
	"math"
	"net"
	"os"
	"regexp"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"namesrv/internal/sockets"
)

// maxInKernel is the maximum number of unsent bytes in the kernel, for each connection.
const maxInKernel = 128 << 10

// limitKernelBuffer limits the unsent bytes that the kernel buffers for a connection. By default, the kernel buffers up
// to 4 MiB for a client that does not read.
func limitKernelBuffer(nc net.Conn) {
	sockets.Control(nc, func(fd int) { // the error is ignored, because the server also works without the option
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxInKernel)
	})
}

// setReceiveBuffer sets a fixed size for the kernel's buffer for the unread data of a connection. Errors are ignored,
// because the server also works without these options.
func setReceiveBuffer(nc net.Conn, bytes int) {
	sockets.Control(nc, func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, bytes/2)       // Linux doubles the value
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_WINDOW_CLAMP, bytes) // otherwise, the client cannot use a buffer that has grown
	})
}

// setFirstReceiveBuffer sets the size of the receive buffer that connections have until they are accepted.
//
// The buffer of the listener must stay unlocked. Otherwise, Linux turns off TCP window scaling, and a connection receives
// at most 64 KiB in each round trip, however large its buffer becomes later. Before Linux 5.14, this cannot be avoided.
func setFirstReceiveBuffer(l net.Listener, bytes int) {
	sockets.Control(l, func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, bytes/2)
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK, 0)
	})
}

// limitPackets makes the connections of a listener drop packets with more than the given number of bytes of data. Linux
// would store one such packet of up to 64 KiB, however small the receive buffer is. Normal clients never send one,
// because it exceeds the receive window.
func limitPackets(l net.Listener, bytes int) {
	const maxTCPHeader = 60
	program := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_LEN},
		{Code: unix.BPF_JMP | unix.BPF_JGT | unix.BPF_K, K: uint32(bytes + maxTCPHeader), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},              // drop the packet
		{Code: unix.BPF_RET | unix.BPF_K, K: math.MaxUint32}, // keep all its bytes
	}
	sockets.Control(l, func(fd int) {
		_ = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
	})
}

// removePacketLimit undoes limitPackets for one connection.
func removePacketLimit(nc net.Conn) {
	sockets.Control(nc, func(fd int) { _ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0) })
}

// sinceLastData returns how long ago the kernel last received data on a connection, or 0 if this is unknown.
func sinceLastData(nc net.Conn) (ago time.Duration) {
	sockets.Control(nc, func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			ago = time.Duration(info.Last_data_recv) * time.Millisecond
		}
	})
	return ago
}

// hasUnread reports whether the kernel has received data on a connection that this process has not read yet.
func hasUnread(nc net.Conn) bool { return queued(nc, unix.SIOCINQ) > 0 }

// hasUnsent reports whether the kernel holds data of a connection for which the other end has no room, or more than the
// given number of bytes that the other end has not acknowledged yet.
func hasUnsent(nc net.Conn, onTheWay uint32) bool {
	return queued(nc, unix.SIOCOUTQNSD) > 0 || queued(nc, unix.SIOCOUTQ) > onTheWay
}

// queued returns the number of bytes in one of the kernel's queues for a connection, or 0 if this is unknown.
func queued(nc net.Conn, queue uint) (bytes uint32) {
	sockets.Control(nc, func(fd int) { bytes, _ = unix.IoctlGetUint32(fd, queue) })
	return bytes
}

// tcpPages finds the memory of all TCP connections in /proc/net/sockstat, in pages.
var tcpPages = regexp.MustCompile(`(?m)^TCP:.* mem (\d+)`)

// mayExceedTCPMemory returns false if all TCP connections of this machine together certainly use at most the given number
// of bytes.
func mayExceedTCPMemory(bytes int64) bool {
	stats, _ := os.ReadFile("/proc/net/sockstat")
	found := tcpPages.FindSubmatch(stats)
	if found == nil {
		return true
	}
	pages, err := strconv.ParseInt(string(found[1]), 10, 64)
	return err != nil || pages*int64(os.Getpagesize()) > bytes
}
