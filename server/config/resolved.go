package config

import (
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/util/hostport"
)

// Flags that the server names.
const (
	FlagAdvertise   = "--advertise"
	FlagDataDir     = "--data-dir"
	FlagPeerListen  = "--peer-listen"
	FlagAdminListen = "--admin-listen"
)

// Listeners returns all ports of the peer: for clients, for other peers and for HTTP.
func (c *Config) Listeners() []Listener {
	return slices.Insert(c.ClientListeners(), 1, Listener{Flag: FlagPeerListen, Addr: c.PeerListen}, Listener{Flag: FlagAdminListen, Addr: c.AdminListen})
}

// Resolved returns a listening address with the IP address in place of a host name. Listeners open this address, so it
// decides who can connect.
func (c *Config) Resolved(addr hostport.Addr) hostport.Addr {
	if ip, ok := c.ListenIPs[addr.Host]; ok {
		addr.Host = ip
	}
	return addr
}

// LoopbackNotice explains that only this machine can connect to a listener, if its address does not say so. Debian,
// for example, resolves the name of the machine to 127.0.1.1. For all other listeners, the result is "".
func (c *Config) LoopbackNotice(l Listener) string {
	resolved := c.Resolved(l.Addr)
	if !resolved.Loopback() || l.Addr.Loopback() || strings.HasSuffix(l.Addr.Host, ".localhost") {
		return ""
	}
	return fmt.Sprintf("%s %s resolves to the loopback address %s, so other machines cannot connect to it", l.Flag, l.Addr, resolved.Host)
}

// describe returns a listening address for a message, with the IP address to which its name resolves.
func (c *Config) describe(addr hostport.Addr) string {
	if resolved := c.Resolved(addr); resolved != addr {
		return fmt.Sprintf("%s (%s)", addr, resolved.Host)
	}
	return addr.String()
}

// Show puts a value that the start has chosen into the settings, for "namesrv config get".
func (c *Config) Show(setting, value string) {
	if changed, err := c.Settings.With(map[string]string{setting: value}); err == nil {
		c.Settings = changed
	}
}
