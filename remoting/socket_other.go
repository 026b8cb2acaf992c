//go:build !linux

package remoting

import "net"

// limitUnsent does nothing, because package remoting limits the buffers of the kernel only on Linux.
func limitUnsent(net.Conn) {}

// hasUnsent returns false, because package remoting asks the kernel for unsent data only on Linux.
func hasUnsent(net.Conn) bool { return false }
