package harness

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/util/files"
	"namesrv/internal/util/sysio"
)

// Disk is an ext4 file system in a file, mounted as the data directory of one server. Each of its faults returns a
// function that ends the fault.
type Disk struct {
	dir     string
	remover *exec.Cmd // runs removeDisk
	input   io.Closer // standard input of remover
}

// removeDisk thaws and unmounts a disk when its standard input ends. That also happens if the test crashes or is
// interrupted. Nobody could kill a server that waits for a disk which stays frozen.
const removeDisk = `trap '' INT TERM HUP; read -r _; mountpoint -q "$0" || exit; fsfreeze -u "$0"; umount -l "$0"`

// NewDisk gives a server that has never run a disk of the given size. Only what is written takes up real space. The
// error is [ErrUnable] if the machine or the user cannot mount such a disk.
func NewDisk(n *Node, mib int) (*Disk, error) {
	return newDisk(n.DataDir(), filepath.Join(n.Dir, "disk.img"), mib)
}

func newDisk(dir, image string, mib int) (*Disk, error) {
	d := &Disk{dir: dir}
	if err := os.MkdirAll(d.dir, 0o755); err != nil {
		return nil, err
	}
	err := runTool("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-N", "1024", image, strconv.Itoa(mib)+"M")
	if err == nil {
		err = runTool("mount", "-o", "loop", image, d.dir)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: a disk needs root, loop devices and e2fsprogs: %w", ErrUnable, err)
	}
	d.remover = exec.Command("sh", "-c", removeDisk, d.dir)
	if d.input, err = d.remover.StdinPipe(); err == nil {
		err = d.remover.Start()
	}
	if err != nil {
		return nil, errors.Join(err, runTool("umount", d.dir))
	}
	return d, nil
}

// MountDisk is like [NewDisk], and closes the disk when the test ends.
func MountDisk(t *testing.T, n *Node, mib int) *Disk {
	t.Helper()
	return MountDiskAt(t, n.DataDir(), mib)
}

// MountDiskAt is like [MountDisk] for any directory of the test. Call it after preparing the servers that use the
// disk, so that it is thawed before they are killed.
func MountDiskAt(t *testing.T, dir string, mib int) *Disk {
	t.Helper()
	d, err := newDisk(dir, dir+".img", mib)
	NeedFault(t, err)
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// Close thaws and unmounts the disk. Call it before you kill the server, which cannot exit while its disk is frozen.
func (d *Disk) Close() error {
	if err := errors.Join(d.input.Close(), d.remover.Wait()); err != nil {
		return fmt.Errorf("unmount %s: %w", d.dir, err)
	}
	return nil
}

// run runs a program only if the disk is mounted. Otherwise, the program would break the disk of the machine.
func (d *Disk) run(program string, args ...string) error {
	if err := runTool("mountpoint", d.dir); err != nil {
		return err
	}
	return runTool(program, args...)
}

// Fill takes all free space. A server can still overwrite what it has written before.
func (d *Disk) Fill() (undo func() error, err error) {
	free, _ := files.Space(d.dir)
	name, most := filepath.Join(d.dir, "filler"), free*99/100
	if err := d.run("fallocate", "-l", strconv.FormatUint(most, 10), name); err != nil {
		return nil, err
	}
	filler, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	defer filler.Close()
	// The first sync releases space that ext4 has reserved for writes in progress.
	for range 2 {
		for err = nil; err == nil; {
			_, err = filler.Write(make([]byte, 4096))
		}
		if !errors.Is(err, sysio.ENOSPC) {
			return nil, err
		}
		if err := filler.Sync(); err != nil {
			return nil, err
		}
	}
	return func() error { return os.Remove(name) }, nil
}

// Freeze makes all writes to the disk hang.
func (d *Disk) Freeze() (undo func() error, err error) {
	return func() error { return d.run("fsfreeze", "-u", d.dir) }, d.run("fsfreeze", "-f", d.dir)
}

// Protect makes all files and folders on the disk immutable, so that writes fail with EPERM, also to open files. Linux
// refuses a read-only remount while files are open, and ext4 stays read-only after an error until it is unmounted. For
// the error EROFS, see [InjectSync] and [MountReadOnly].
func (d *Disk) Protect() (undo func() error, err error) {
	chattr := func(flag string) error { return d.run("find", d.dir, "-exec", "chattr", flag, "{}", "+") }
	return func() error { return chattr("-i") }, chattr("+i")
}

// MountReadOnly makes a directory read-only, even for root. Files that are already open stay writable. The returned
// function makes the directory writable again.
func MountReadOnly(t *testing.T, dir string) (undo func() error) {
	t.Helper()
	needRoot(t, "a read-only mount")
	if err := runTool("mount", "--bind", dir, dir); err != nil {
		NeedFault(t, fmt.Errorf("%w: %w", ErrUnable, err))
	}
	t.Cleanup(func() {
		if err := runTool("umount", "-l", dir); err != nil {
			t.Error(err)
		}
	})
	NeedFault(t, runTool("mount", "-o", "remount,ro,bind", dir))
	return func() error { return runTool("mount", "-o", "remount,rw,bind", dir) }
}

// InjectSync makes the system calls fsync and fdatasync of a running server fail or wait, until the test ends or calls
// the returned function. The fault has the format of the inject option of strace, such as "error=EIO" or
// "delay_enter=200000" (in microseconds).
//
// With paths, only the syncs of these files or folders are affected.
func InjectSync(t *testing.T, n *Node, fault string, paths ...string) (undo func()) {
	t.Helper()
	needRoot(t, "strace")
	NeedProgram(t, "strace", "strace")
	args := []string{"-f", "-p", strconv.Itoa(n.Process().Pid()),
		"-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:" + fault, "-o", filepath.Join(n.Dir, "strace.out")}
	for _, path := range paths {
		args = append(args, "-P", path)
	}
	p, err := process.Start(process.Config{Path: "strace", Args: args})
	if err != nil {
		t.Fatal(err)
	}
	undo = func() {
		_ = p.Signal(syscall.SIGINT)
		p.Stop(5 * time.Second)
	}
	t.Cleanup(undo)
	if _, err := p.WaitLine(Context(t, 10*time.Second), "attached"); err != nil {
		NeedFault(t, fmt.Errorf("%w: %w", ErrUnable, err))
	}
	return undo
}

// SlowSyncFromStart makes each fsync and fdatasync of a server wait, from its next start on.
func SlowSyncFromStart(t *testing.T, n *Node, delay time.Duration) {
	t.Helper()
	needRoot(t, "strace")
	NeedProgram(t, "strace", "strace")
	// With -D, the server keeps the process ID of the script, and strace ends together with it.
	script := fmt.Sprintf("#!/bin/sh\nexec strace -D -f --seccomp-bpf -o /dev/null -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=%d '%s' \"$@\"\n",
		delay.Microseconds(), n.binary)
	n.binary = WriteProgram(t, "slow-namesrv", script)
}

func runTool(program string, args ...string) error {
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, out)
	}
	return nil
}
