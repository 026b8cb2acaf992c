//go:build !linux

package remoting

import "net"

// limitUnsent does nothing, because package remoting limits the buffers of the kernel only on Linux.
func limitUnsent(net.Conn) {}

// These functions return false, because package remoting asks the kernel about its queues only on Linux.

func hasUnsent(net.Conn) bool         { return false }
func hasUnacknowledged(net.Conn) bool { return false }
func hasUnread(net.Conn) bool         { return false }
