package main

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// peakOf returns the largest resident memory of a process that has exited, in bytes.
func peakOf(state *os.ProcessState) int { return int(state.SysUsage().(*syscall.Rusage).Maxrss) << 10 }

// exactCPUTime is like harness.CPUTime, whose unit of 10 ms is more than most commands take.
func exactCPUTime(pid int) (time.Duration, error) {
	const scheduledTime = 2 // CPUCLOCK_SCHED, as in clock_getcpuclockid(3)
	var used unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|scheduledTime), &used)
	return time.Duration(used.Nano()), err
}
