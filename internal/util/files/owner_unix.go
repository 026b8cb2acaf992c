//go:build unix

package files

import (
	"io/fs"
	"syscall"
)

// HasUnixPermissions reports whether a file's mode and owner decide who can use it.
const HasUnixPermissions = true

// ownerIn returns the owner in a file's metadata.
func ownerIn(info fs.FileInfo) Owner {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Owner{}
	}
	return Owner{uid: int(stat.Uid), gid: int(stat.Gid), isKnown: true}
}
