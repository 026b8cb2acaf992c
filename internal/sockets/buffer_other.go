//go:build !linux

package sockets

import "syscall"

// setLock does nothing, because only Linux has this option.
func setLock(syscall.RawConn, bool) {}
