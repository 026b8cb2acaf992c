package sockets

import (
	"io"
	"syscall"
)

// Memory describes the buffers of a socket in the kernel, in bytes. The numbers include the kernel's overhead for each packet.
type Memory struct {
	Received      int // data that the program has not read yet, including packets that have arrived out of order
	Unsent        int // data that the other end has not acknowledged yet
	ReceiveBuffer int // intended maximum of Received
}

// Control calls use with the file descriptor of a connection or listener. It does nothing if this is closed or has none.
func Control(c io.Closer, use func(fd int)) {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { use(int(fd)) })
	}
}
