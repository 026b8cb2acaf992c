package main

import (
	"os"
	"syscall"
)

// peakOf returns the largest resident memory of a process that has exited, in bytes.
func peakOf(state *os.ProcessState) int { return int(state.SysUsage().(*syscall.Rusage).Maxrss) << 10 }
