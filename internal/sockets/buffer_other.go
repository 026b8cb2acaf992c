//go:build !linux

package sockets

import "syscall"

// setLock does nothing, because only Linux has this option.
func setLock(syscall.RawConn, bool) {}

// bufferOf returns 0, for the same reason.
func bufferOf(syscall.RawConn) (used, size int) { return 0, 0 }
