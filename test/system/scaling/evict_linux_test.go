//go:build long

package scaling

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// evictMessages removes a running broker's commit log from the page cache, as memory pressure would.
func evictMessages(t *testing.T, b admin) {
	t.Helper()
	mappings, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", b.Pid()))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(mappings)) {
		if !strings.Contains(line, "/commitlog/") {
			continue
		}
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(strings.TrimSpace(line[strings.Index(line, "/"):]))
		if err != nil {
			t.Fatal(err)
		}
		// The kernel drops only pages that are clean and not mapped.
		err = errors.Join(file.Sync(), pageOut(b.Pid(), start, end),
			unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED), file.Close())
		if err != nil {
			t.Fatal(err)
		}
	}
}

func pageOut(pid int, start, end uintptr) error {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	defer unix.Close(process)
	iovec := [2]uintptr{start, end - start}
	_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&iovec)), 1,
		unix.MADV_PAGEOUT, 0, 0)
	if errno != 0 {
		return fmt.Errorf("process_madvise: %w", errno)
	}
	return nil
}
