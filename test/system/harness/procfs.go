package harness

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// clockTick is the unit of processor times in /proc. Linux uses a hundredth of a second on all platforms (USER_HZ).
const clockTick = 10 * time.Millisecond

// CPUTime returns the processor time that a process has used in user and kernel mode. It needs Linux.
func CPUTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// In /proc/PID/stat, the process name is in parentheses, and can itself contain parentheses. Therefore, look for
	// the last closing parenthesis. The text after it begins with field 3, see proc(5).
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 13 {
		return 0, fmt.Errorf("process %d has no processor times", pid)
	}
	var ticks int
	for _, field := range fields[11:13] {
		n, err := strconv.Atoi(field)
		if err != nil {
			return 0, fmt.Errorf("process %d: %w", pid, err)
		}
		ticks += n
	}
	return time.Duration(ticks) * clockTick, nil
}

// ResidentBytes returns how much memory of a process is in RAM (VmRSS). It needs Linux.
func ResidentBytes(pid int) (int, error) { return statusBytes(pid, "VmRSS") }

// PeakBytes returns the largest resident memory that a process ever had (VmHWM). It needs Linux.
func PeakBytes(pid int) (int, error) { return statusBytes(pid, "VmHWM") }

// PeakMemory returns the largest resident memory that the process of a server ever had, in MiB. It needs Linux.
func PeakMemory(t *testing.T, n *Node) (mib int) {
	t.Helper()
	b, err := PeakBytes(n.Process().Pid())
	if err != nil {
		t.Fatalf("memory of %s: %v", n.ID, err)
	}
	return b >> 20
}

func statusBytes(pid int, field string) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(status)) {
		if rest, ok := strings.CutPrefix(line, field+":"); ok {
			kb, err := strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(rest), "kB")))
			return kb * 1024, err
		}
	}
	return 0, fmt.Errorf("process %d has no %s", pid, field)
}
