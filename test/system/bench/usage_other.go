//go:build !linux

package main

import (
	"errors"
	"os"
	"time"
)

// peakOf returns 0, because only Linux is measured.
func peakOf(*os.ProcessState) int { return 0 }

func exactCPUTime(int) (time.Duration, error) { return 0, errors.ErrUnsupported }
