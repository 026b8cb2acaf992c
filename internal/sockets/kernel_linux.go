package sockets

import (
	"io"
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// lockBuffer keeps a receive buffer at its present size. It ignores errors, because kernels before Linux 5.14 lack the option.
func lockBuffer(fd int) {
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK, unix.SOCK_RCVBUF_LOCK)
}

func unlockBuffer(fd int) { _ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_BUF_LOCK, 0) }

// Measure and Reset make raw system calls, because they run thousands of times in a row while the processors are busy.
// After a normal system call, the goroutine can lose its processor and wait behind all others.

// Measure returns the memory of a connection or listener. After an error, all numbers are 0.
func Measure(c io.Closer) Memory {
	var info [unix.SK_MEMINFO_VARS]uint32
	Control(c, func(fd int) { // package unix has no function for this option
		size := uint32(unsafe.Sizeof(info))
		_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, uintptr(fd), unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	})
	return Memory{Received: int(info[unix.SK_MEMINFO_RMEM_ALLOC]), Unsent: int(info[unix.SK_MEMINFO_WMEM_QUEUED]), ReceiveBuffer: int(info[unix.SK_MEMINFO_RCVBUF])}
}

// Reset ends a TCP connection and frees its buffers, but leaves the file descriptor open. Unlike Close, it does not wait
// for goroutines that use the connection.
func Reset(nc net.Conn) {
	Control(nc, func(fd int) { // Linux does this when a socket connects to no address; after an error, Close frees the buffers
		nowhere := unix.RawSockaddr{Family: unix.AF_UNSPEC}
		_, _, _ = unix.RawSyscall(unix.SYS_CONNECT, uintptr(fd), uintptr(unsafe.Pointer(&nowhere)), unsafe.Sizeof(nowhere))
	})
}
