//go:build !linux

package sockets

import (
	"io"
	"net"
)

func lockBuffer(int) {}

func unlockBuffer(int) {}

// Measure returns zeros, because only Linux reports the memory of a socket.
func Measure(io.Closer) Memory { return Memory{} }

// Reset does nothing, because only Linux can end a connection without closing it.
func Reset(net.Conn) {}
