package routes

import (
	"sync"
	"weak"

	"namesrv/fsm"
	"namesrv/internal/nameserver/reply"
	"namesrv/remoting/protocol"
)

// routeGroup is what a broker group contributes to all of its routes in one address view.
type routeGroup struct {
	group     weak.Pointer[fsm.BrokerGroup]
	data      protocol.BrokerData // has no addresses if the group is not registered
	filters   []protocol.FilterServers
	isDrained bool
	size      int // estimated bytes of JSON
}

func newRouteGroup(state *fsm.State, name, view string) *routeGroup {
	g := state.BrokerGroup(name)
	r := &routeGroup{group: weak.Make(g), isDrained: state.IsDrained(name)}
	if g == nil {
		return r
	}
	r.data = protocol.BrokerData{Name: g.Name, Cluster: g.Cluster, Zone: g.Zone, ActingMaster: g.Acting}
	r.size = 160 + 2*len(g.Name) + len(g.Cluster) + len(g.Zone)
	for l := range state.RegisteredBrokersOf(g) {
		addr := state.AddressIn(view, l)
		r.data.Addrs = append(r.data.Addrs, protocol.BrokerAddr{ID: l.ID, Addr: addr})
		if len(l.Filters) > 0 {
			r.filters = append(r.filters, protocol.FilterServers{Addr: addr, Servers: l.Filters})
		}
		r.size += 16 + len(addr) + escapedBytes*reply.SizeOfList(l.Filters)
	}
	return r
}

// routeGroups keeps the groups of the routes that were last built. After a broker has come or gone, thousands of routes
// are built from the same groups. The zero value is ready to use.
type routeGroups struct {
	mu       sync.Mutex // guards the fields below
	validFor tableRevisions
	byView   map[string]map[string]*routeGroup
}

// of returns the group of each of a topic's queue entries. now must be the revisions of state.
func (c *routeGroups) of(state *fsm.State, now tableRevisions, t *fsm.Topic, view string) []*routeGroup {
	now.topics = fsm.TableRevision{} // no group depends on the topics
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byView == nil || c.validFor != now {
		c.validFor, c.byView = now, make(map[string]map[string]*routeGroup)
	}
	known := c.byView[view]
	if known == nil {
		known = make(map[string]*routeGroup)
		c.byView[view] = known
	}
	groups := make([]*routeGroup, len(t.Queues))
	for i, q := range t.Queues {
		if groups[i] = known[q.Broker]; groups[i] == nil {
			groups[i] = newRouteGroup(state, q.Broker, view)
			known[q.Broker] = groups[i]
		}
	}
	return groups
}
