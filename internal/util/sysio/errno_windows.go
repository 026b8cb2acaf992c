package sysio

import "golang.org/x/sys/windows"

// The errors that Windows returns where Unix returns those in errno_unix.go.
const (
	ECONNREFUSED  = windows.WSAECONNREFUSED
	ECONNRESET    = windows.WSAECONNRESET
	EPIPE         = windows.WSAECONNABORTED
	EHOSTUNREACH  = windows.WSAEHOSTUNREACH
	EHOSTDOWN     = windows.WSAEHOSTDOWN
	ENETUNREACH   = windows.WSAENETUNREACH
	ETIMEDOUT     = windows.WSAETIMEDOUT
	EADDRINUSE    = windows.WSAEADDRINUSE
	EADDRNOTAVAIL = windows.WSAEADDRNOTAVAIL
	ENOSPC        = windows.ERROR_DISK_FULL
	EDQUOT        = windows.ERROR_DISK_QUOTA_EXCEEDED
	EROFS         = windows.ERROR_WRITE_PROTECT
)
