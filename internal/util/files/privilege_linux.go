package files

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

// overflowUID is the owner that a user namespace shows for the files of users outside it. It is also the user nobody.
const overflowUID = 65534

// canActFor reports whether root's privileges extend to the files of the user who owns path. In a container, they may
// not, and root would lose access to a file by giving it away.
func canActFor(uid int, path string) bool {
	return overridesPermissions() && (uid != overflowUID || hasMappedOwner(path))
}

func overridesPermissions() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err != nil || sets[0].Effective&(1<<unix.CAP_DAC_OVERRIDE) != 0
}

// hasMappedOwner relies on the kernel granting O_NOATIME to root only if the owner exists in root's user namespace.
func hasMappedOwner(path string) bool {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NOATIME|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err == nil {
		_ = unix.Close(fd)
	}
	return !errors.Is(err, fs.ErrPermission)
}
