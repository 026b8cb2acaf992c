package sockets

import (
	"syscall"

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
