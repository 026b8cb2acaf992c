package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// dropCachedPages makes the kernel read a file from the disk again. After a failed sync, Linux keeps the pages that it
// could not write, and treats them as written.
func dropCachedPages(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	_ = f.Sync() // pages that still wait for the disk cannot be dropped; an error is that of the failed write
	return errors.Join(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}
