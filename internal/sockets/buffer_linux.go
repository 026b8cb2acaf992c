package sockets

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// setLock ignores errors, because the connection also works without the option.
func setLock(raw syscall.RawConn, locked bool) {
	locks := 0
	if locked {
		locks = unix.SOCK_RCVBUF_LOCK
	}
	_ = raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_BUF_LOCK, locks) })
}

// bufferOf returns how many bytes of a socket's receive buffer are in use, and its size. Both are 0 after an error.
func bufferOf(raw syscall.RawConn) (used, size int) {
	var info [unix.SK_MEMINFO_VARS]uint32
	_ = raw.Control(func(fd uintptr) { // package unix has no function for this option
		length := uint32(unsafe.Sizeof(info))
		_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&length)), 0)
	})
	return int(info[unix.SK_MEMINFO_RMEM_ALLOC]), int(info[unix.SK_MEMINFO_RCVBUF])
}
