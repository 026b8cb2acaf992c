package disk

import "golang.org/x/sys/unix"

// isMountPoint reports whether a directory is the root of a mount, also of a bind mount. Before Linux 5.8 it returns false.
func isMountPoint(dir string) bool {
	var info unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, dir, 0, 0, &info) == nil && info.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
