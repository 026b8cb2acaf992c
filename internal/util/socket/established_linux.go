package socket

import "golang.org/x/sys/unix"

// isEstablished reports whether a TCP connection is still open at both ends.
func isEstablished(fd int) bool {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	return err != nil || info.State == unix.BPF_TCP_ESTABLISHED
}
