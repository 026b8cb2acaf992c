//go:build unix

package sysio

import (
	"math"

	"golang.org/x/sys/unix"
)

// MaxDescriptors returns how many files and sockets this process may open.
func MaxDescriptors() int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return 1024
	}
	return int(min(uint64(limit.Cur), math.MaxInt32))
}

// MayLockMemory reports whether this process may keep any amount of memory from being paged out.
func MayLockMemory() bool {
	var limit unix.Rlimit
	return unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit) == nil && limit.Cur == unix.RLIM_INFINITY
}
