//go:build !linux

package main

import "os"

// peakOf returns 0, because only Linux is measured.
func peakOf(*os.ProcessState) int { return 0 }
