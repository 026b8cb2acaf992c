package socket

import "golang.org/x/sys/unix"

const stateEstablished = 4 // TCPS_ESTABLISHED in netinet/tcp_fsm.h, which package unix does not define

// isEstablished reports whether a TCP connection is still open at both ends.
func isEstablished(fd int) bool {
	info, err := unix.GetsockoptTCPConnectionInfo(fd, unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	return err != nil || info.State == stateEstablished
}
