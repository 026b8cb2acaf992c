//go:build !linux || race

package rawconn

import "net"

// Conn returns nc. Only Linux has a cheaper connection, and the race detector must see the ordinary system calls, because
// they order the goroutines at both ends.
func Conn(nc net.Conn) net.Conn { return nc }
