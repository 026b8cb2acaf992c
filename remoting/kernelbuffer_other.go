//go:build !linux

package remoting

import (
	"net"
	"time"
)

// limitKernelBuffer does nothing, because package remoting limits the buffers of the kernel only on Linux.
func limitKernelBuffer(net.Conn) {}

// sinceLastData returns 0, because only Linux reports when it last received data on a connection.
func sinceLastData(net.Conn) time.Duration { return 0 }

// hasUnread returns false, because package remoting asks the kernel for unread data only on Linux.
func hasUnread(net.Conn) bool { return false }
