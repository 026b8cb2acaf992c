package sysio

// MaxDescriptors returns how many handles Windows allows a process.
func MaxDescriptors() int { return 1 << 24 }

// MayLockMemory returns false, because bbolt cannot lock memory on Windows.
func MayLockMemory() bool { return false }
