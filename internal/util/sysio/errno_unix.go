//go:build unix

package sysio

import "syscall"

// Errors of the network and the disk. Use these instead of their namesakes in package syscall, which compile on Windows
// but never match an error there.
const (
	ECONNREFUSED  = syscall.ECONNREFUSED
	ECONNRESET    = syscall.ECONNRESET
	EPIPE         = syscall.EPIPE
	EHOSTUNREACH  = syscall.EHOSTUNREACH
	EHOSTDOWN     = syscall.EHOSTDOWN
	ENETUNREACH   = syscall.ENETUNREACH
	ETIMEDOUT     = syscall.ETIMEDOUT
	EADDRINUSE    = syscall.EADDRINUSE
	EADDRNOTAVAIL = syscall.EADDRNOTAVAIL
	ENOSPC        = syscall.ENOSPC
	EDQUOT        = syscall.EDQUOT
	EROFS         = syscall.EROFS
)
