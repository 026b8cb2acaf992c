package config

import (
	"maps"
	"slices"

	"namesrv/internal/access"
	"namesrv/internal/util/hostport"
)

// Listener is a port of the peer.
type Listener struct {
	Name string // name for the access policy; "" unless the port is for clients and brokers
	Flag string
	Addr hostport.Addr
}

// ClientListeners returns all ports for clients and brokers, beginning with Config.Listen.
func (c *Config) ClientListeners() []Listener {
	all := []Listener{{access.DefaultListener, "--listen", c.Listen}}
	if c.ControllerListen.Port != 0 {
		all = append(all, Listener{access.DefaultListener, "--controller-listen", c.ControllerListen})
	}
	for _, name := range slices.Sorted(maps.Keys(c.NamedListeners)) {
		all = append(all, Listener{name, "--listen " + name, c.NamedListeners[name]})
	}
	return all
}
