package socket

import (
	"time"

	"golang.org/x/sys/unix"
)

// smallRequest is a size that fits into the initial receive window, so that it arrives even while nobody reads.
const smallRequest = 16 << 10

func requestAge(fd int) (age time.Duration, ok bool) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil || info.Data_segs_in == 0 { // emulators and kernels before 4.6 fill in only some fields
		return 0, false
	}
	if info.State != unix.BPF_TCP_ESTABLISHED && info.State != unix.BPF_TCP_CLOSE_WAIT {
		return 0, false
	}
	millis := info.Last_data_recv
	// Recent data can belong to an old request: the rest of a large body, TLS's closing alert, or a retransmission on
	// a reused connection. Then count from the previous response, or from the start of the connection.
	if isSmallFirstRequest := info.Data_segs_out == 0 && info.Bytes_received <= smallRequest; !isSmallFirstRequest {
		millis = max(millis, info.Last_data_sent)
	}
	return time.Duration(millis) * time.Millisecond, true
}
