package sysio

import (
	"context"
	"net"
	"net/netip"
)

// Network opens TCP connections and ports, and resolves names. Addresses have the form HOST:PORT.
type Network interface {
	Dial(ctx context.Context, addr string) (net.Conn, error)
	Listen(options net.ListenConfig, addr string) (net.Listener, error)
	// LookupNetIP is like the method of [net.Resolver].
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// OrKernel returns n, or the network of the operating system if n is nil.
func OrKernel(n Network) Network {
	if n == nil {
		return osNetwork{net.DefaultResolver}
	}
	return n
}

type osNetwork struct{ *net.Resolver }

func (osNetwork) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

func (osNetwork) Listen(options net.ListenConfig, addr string) (net.Listener, error) {
	return options.Listen(context.Background(), "tcp", addr)
}

// Disk runs a write to the Raft log or to the applied index. It can delay the write, or let it fail.
type Disk func(write func() error) error

// Write runs a write. A nil Disk adds nothing to it.
func (d Disk) Write(write func() error) error {
	if d == nil {
		return write()
	}
	return d(write)
}
