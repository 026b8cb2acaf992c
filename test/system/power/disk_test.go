//go:build long && linux

package power

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"namesrv/test/system/harness"
)

const (
	// With these options, ext4 writes nothing early, and does not protect programs that forget to sync.
	mountOptions = "loop,data=writeback,noauto_da_alloc,commit=300"

	ioctlShutdown = 0x8004587D // EXT4_IOC_SHUTDOWN
	noLogFlush    = 2          // EXT4_GOING_FLAGS_NOLOGFLUSH

	inNamespace = "POWER_TEST_NAMESPACE" // environment variable that is set in the mount namespace of the tests
)

// TestMain runs the tests in a mount namespace of their own, so that no disk stays mounted after a crash.
func TestMain(m *testing.M) {
	if unshare, err := exec.LookPath("unshare"); err == nil && os.Getenv(inNamespace) == "" && exec.Command(unshare, "--mount", "true").Run() == nil {
		panic(syscall.Exec(unshare, append([]string{unshare, "--mount"}, os.Args...), append(os.Environ(), inNamespace+"=1")))
	}
	m.Run()
}

// disk is an ext4 file system in the file image, mounted at dir.
type disk struct {
	t          *testing.T
	image, dir string
}

// newDisk mounts an empty disk until the test ends.
func newDisk(t *testing.T, dir string) *disk {
	t.Helper()
	if os.Getenv(inNamespace) == "" {
		harness.NeedFault(t, fmt.Errorf("%w: a mount namespace needs root", harness.ErrUnable))
	}
	harness.NeedProgram(t, "mkfs.ext4", "e2fsprogs")
	d := &disk{t: t, image: filepath.Join(t.TempDir(), "disk.img"), dir: dir}
	must(t, os.MkdirAll(dir, 0o700))
	run(t, "mkfs.ext4", "-q", "-b", "4096", "-N", "1024", "-E", "lazy_itable_init=0", d.image, "1G")
	d.mount()
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return d
}

func (d *disk) mount() { run(d.t, "mount", "-o", mountOptions, d.image, d.dir) }

// device returns the path of the disk's loop device, or "" if it has none.
func (d *disk) device() string {
	return run(d.t, "losetup", "--noheadings", "--output", "NAME", "--associated", d.image)
}

// open opens the root of the disk. It ends the test if another file system is there, such as that of the machine.
func (d *disk) open() *os.File {
	root, err := os.Open(d.dir)
	must(d.t, err)
	var mounted, device unix.Stat_t
	must(d.t, unix.Fstat(int(root.Fd()), &mounted))
	must(d.t, unix.Stat(d.device(), &device))
	if mounted.Dev != device.Rdev {
		d.t.Fatalf("%s is not mounted at %s", d.image, d.dir)
	}
	return root
}

// shutDown makes the disk drop all writes that it has not stored yet, and refuse further ones.
func (d *disk) shutDown() {
	root := d.open()
	defer root.Close()
	must(d.t, unix.IoctlSetPointerInt(int(root.Fd()), ioctlShutdown, noLogFlush))
}

// remount mounts the disk again, with an empty page cache.
func (d *disk) remount() {
	must(d.t, d.open().Close())
	harness.Eventually(d.t, time.Minute, "unmount", func() error { return unix.Unmount(d.dir, 0) })
	harness.Eventually(d.t, time.Minute, "the loop device is free", func() error { return harness.Lacks([]byte(d.device()), "loop") })
	d.mount()
}

// cutPower lets servers and disks lose their power at the same moment. Afterwards, the disks are mounted again.
func cutPower(t *testing.T, nodes []*harness.Node, disks ...*disk) {
	for _, n := range nodes {
		harness.Signal(t, n, syscall.SIGSTOP)
	}
	for _, d := range disks {
		d.shutDown()
	}
	(&harness.Cluster{Nodes: nodes}).Kill()
	for _, d := range disks {
		d.remount()
	}
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v: %s", program, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestUnsyncedWritesAreLost is the control for all other tests: a power failure keeps what was synced, and loses an
// overwrite and a rename that were not.
func TestUnsyncedWritesAreLost(t *testing.T) {
	d := newDisk(t, t.TempDir())
	path := filepath.Join(d.dir, "file")
	f, err := os.Create(path)
	must(t, err)
	_, err = f.WriteString("synced")
	must(t, err)
	must(t, f.Sync())
	_, err = f.WriteAt([]byte("cached"), 0)
	must(t, err)
	must(t, f.Close())
	must(t, os.Rename(path, path+".renamed"))
	cutPower(t, nil, d)
	if text, err := os.ReadFile(path); string(text) != "synced" {
		t.Errorf("the file contains %q: %v", text, err)
	}
}
