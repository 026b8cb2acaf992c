//go:build !linux

package disk

// isMountPoint returns false, because containers with volumes run on Linux.
func isMountPoint(string) bool { return false }
