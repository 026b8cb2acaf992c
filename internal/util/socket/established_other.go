//go:build !linux && !darwin

package socket

// isEstablished returns true, because this package reads the state of a TCP connection only on Linux and macOS.
func isEstablished(int) bool { return true }
