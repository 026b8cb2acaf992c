//go:build !linux

package remoting

import (
	"net"
	"time"
)

// limitKernelBuffer does nothing, because package remoting limits the buffers of the kernel only on Linux.
func limitKernelBuffer(net.Conn) {}

// setReceiveBuffer does nothing, for the same reason.
func setReceiveBuffer(net.Conn, int) {}

// setFirstReceiveBuffer does nothing, for the same reason.
func setFirstReceiveBuffer(net.Listener, int) {}

// limitPackets does nothing, for the same reason.
func limitPackets(net.Listener, int) {}

// removePacketLimit does nothing, for the same reason.
func removePacketLimit(net.Conn) {}

// sinceLastData returns 0, because only Linux reports when it last received data on a connection.
func sinceLastData(net.Conn) time.Duration { return 0 }

// hasUnread returns false, because package remoting asks the kernel for unread data only on Linux.
func hasUnread(net.Conn) bool { return false }

// hasUnsent returns false, because package remoting asks the kernel for unsent data only on Linux.
func hasUnsent(net.Conn, uint32) bool { return false }

// mayExceedTCPMemory returns false, because only Linux reports the memory of connections.
func mayExceedTCPMemory(int64) bool { return false }
