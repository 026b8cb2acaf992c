package harness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// cpuController describes one version of Linux's control groups.
type cpuController struct {
	mount     string
	name      string // in /proc/PID/cgroup
	quotaFile string // takes microseconds of CPU time per 100 ms
}

var (
	cgroupV1 = cpuController{"/sys/fs/cgroup/cpu", "cpu", "cpu.cfs_quota_us"}
	cgroupV2 = cpuController{"/sys/fs/cgroup", "", "cpu.max"}
)

// LimitToOneCPU gives each of the caller's child processes the CPU quota of "cpus: 1.0" in a Compose file, until lift
// is called. It needs Linux and root.
func LimitToOneCPU(pids ...int) (lift func(), err error) {
	c := cgroupV2
	if _, err := os.Stat(filepath.Join(cgroupV1.mount, cgroupV1.quotaFile)); err == nil {
		c = cgroupV1
	}
	home, err := c.ownGroup()
	if err != nil {
		return nil, err
	}
	groupOf := func(pid int) string { return filepath.Join(c.mount, fmt.Sprintf("namesrv-test-%d", pid)) }
	lift = func() {
		for _, pid := range pids { // a process may have exited, or not have been limited
			_ = moveToGroup(home, pid)
			_ = os.Remove(groupOf(pid))
		}
	}
	for _, pid := range pids {
		group := groupOf(pid)
		if err = os.Mkdir(group, 0o755); err == nil {
			err = errors.Join(os.WriteFile(filepath.Join(group, c.quotaFile), []byte("100000"), 0), moveToGroup(group, pid))
		}
		if err != nil {
			lift()
			return nil, fmt.Errorf("limit a server to one CPU, which needs root: %w", err)
		}
	}
	return lift, nil
}

// ownGroup returns the directory of this process's control group, which its children inherit.
func (c cpuController) ownGroup() (string, error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // ID:CONTROLLERS:PATH
		if len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), c.name) {
			return filepath.Join(c.mount, fields[2]), nil
		}
	}
	return "", errors.New("this process is in no control group for CPU time")
}

func moveToGroup(group string, pid int) error {
	return os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
}
