package routes

import (
	"cmp"
	"slices"
	"strings"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// maxQueues is the maximum number of queues that a route contains for one broker. Clients create an object for each
// queue, so a mistyped number of queues would make all clients of the topic run out of memory.
const maxQueues = 1 << 16

// escapedBytes is how many bytes a control character needs in JSON.
const escapedBytes = 6

// buildRoute returns the route of a topic, or nil if it has none. As in RocketMQ's RouteInfoManager, a topic has no route
// when none of its brokers is registered.
func buildRoute(state *fsm.State, t *fsm.Topic, groups []*routeGroup) *protocol.TopicRoute {
	r := &protocol.TopicRoute{Mappings: mappingsOf(t), Queues: make([]protocol.QueueData, 0, len(t.Queues)), Brokers: make([]protocol.BrokerData, 0, len(t.Queues))}
	for i, q := range t.Queues {
		g := groups[i]
		queues := protocol.QueueData{BrokerName: q.Broker, Read: min(q.Settings.Read, maxQueues), Write: min(q.Settings.Write, maxQueues), Perm: q.Settings.Perm, SysFlag: q.Settings.SysFlag}
		if g.isDrained {
			queues.Perm &^= protocol.PermWrite
		}
		r.Queues = append(r.Queues, queues)
		if len(g.data.Addrs) > 0 {
			r.Brokers, r.Filters = append(r.Brokers, g.data), append(r.Filters, g.filters...)
		}
	}
	if len(r.Brokers) == 0 {
		return nil
	}
	slices.SortStableFunc(r.Filters, func(a, b protocol.FilterServers) int { return strings.Compare(a.Addr, b.Addr) })
	r.OrderConf, r.HasOrderConf = state.ServedOrder(t.Name)
	if state.Settings().SupportActingMaster && !strings.HasPrefix(t.Name, protocol.SyncTopicPrefix) {
		actMasters(r)
	}
	return r
}

// isLargeRoute reports whether the route of a topic can take more than store.LargeResponse bytes as JSON.
func isLargeRoute(state *fsm.State, t *fsm.Topic, groups []*routeGroup) bool {
	order, _ := state.EnabledOrder(t.Name)
	n := escapedBytes * len(order)
	for _, m := range t.Mappings {
		if n += 100 + 10*len(m.CurrIDs) + escapedBytes*(len(m.BrokerName)+len(m.Scope)+len(m.Topic)); n > store.LargeResponse {
			return true
		}
	}
	for _, g := range groups {
		n += g.size
	}
	return n > store.LargeResponse
}

// mappingsOf returns the static queue mappings of a topic.
func mappingsOf(t *fsm.Topic) []protocol.QueueMapping {
	listed := make(map[string]int) // number of logical queues that the mappings of each scope contain
	for _, m := range t.Mappings {
		listed[m.Scope] += len(m.CurrIDs)
	}
	mappings := make([]protocol.QueueMapping, len(t.Mappings))
	for i, m := range t.Mappings {
		mappings[i] = *m
		mappings[i].TotalQueues = min(m.TotalQueues, int32(max(maxQueues/len(listed), listed[m.Scope]))) // clients create this many objects for each scope
	}
	return mappings
}

// actMasters lets a slave act as master in each broker group without a master: it gives the id 0 to the broker with the
// smallest id. It changes only the response, not the tables. Consumers can then go on reading from the group. Producers
// do not write to it, since its queues are not writable.
func actMasters(r *protocol.TopicRoute) {
	for i, b := range r.Brokers {
		if !b.ActingMaster || len(b.Addrs) == 0 || hasMaster(b.Addrs) || isWritable(r.Queues, b.Name) {
			continue
		}
		addrs := slices.Clone(b.Addrs) // the original slice is shared with other routes
		addrs[0].ID = 0
		slices.SortFunc(addrs, func(a, b protocol.BrokerAddr) int { return cmp.Compare(a.ID, b.ID) })
		r.Brokers[i].Addrs = addrs
	}
}

func hasMaster(addrs []protocol.BrokerAddr) bool {
	return slices.ContainsFunc(addrs, func(a protocol.BrokerAddr) bool { return a.ID == 0 })
}

// isWritable reports whether a broker accepts messages. The queues must be sorted by broker name.
func isWritable(queues []protocol.QueueData, broker string) bool {
	q := queuesOf(queues, broker)
	return q != nil && q.Perm&protocol.PermWrite != 0
}

// queuesOf returns the queues of a broker, or nil. The list must be sorted by broker name.
func queuesOf(queues []protocol.QueueData, broker string) *protocol.QueueData {
	at, found := slices.BinarySearchFunc(queues, broker, func(q protocol.QueueData, name string) int { return strings.Compare(q.BrokerName, name) })
	if !found {
		return nil
	}
	return &queues[at]
}

// routeFormat is what a client asks for apart from the topic.
type routeFormat struct {
	dialect protocol.Dialect
	zone    string // if not empty, the client wants only the brokers of this zone
	view    string // address view of the client; "" for the registered addresses
}

// formatOf returns the format that a route query asks for. As in RocketMQ's ZoneRouteRPCHook, the response for a zone always has
// the JSON for clients before 4.9.4.
func formatOf(req *protocol.Command, view string) routeFormat {
	if reply.IsTrue(req.ExtFields["__ZONE_MODE"]) {
		if zone, _ := views.SplitZone(req.ExtFields["__ZONE_NAME"]); strings.TrimSpace(zone) != "" {
			return routeFormat{dialect: protocol.Legacy, zone: zone, view: view}
		}
	}
	return routeFormat{dialect: protocol.DialectFor(req.Version, reply.IsTrue(req.ExtFields["acceptStandardJsonOnly"])), view: view}
}

// encodeRoute returns the route of a topic as JSON, or nil if it has none.
func encodeRoute(state *fsm.State, t *fsm.Topic, groups []*routeGroup, f routeFormat) []byte {
	r := buildRoute(state, t, groups)
	if r == nil {
		return nil
	}
	if f.zone != "" {
		r = inZone(r, f.zone)
	}
	const usualGroup = 224 // bytes of JSON for a broker group; the list grows if this is too little
	return r.AppendJSON(make([]byte, 0, usualGroup*len(r.Queues)+64), f.dialect)
}

// inZone returns a route without the broker groups that have a master and belong to another zone. The list of brokers can
// be empty then.
func inZone(r *protocol.TopicRoute, zone string) *protocol.TopicRoute {
	kept := &protocol.TopicRoute{OrderConf: r.OrderConf, HasOrderConf: r.HasOrderConf, Mappings: r.Mappings}
	dropped := map[string]bool{}
	droppedAddrs := map[string]bool{}
	for _, b := range r.Brokers {
		own, _ := views.SplitZone(b.Zone) // a zone that an old release has stored contains the declarations
		if !hasMaster(b.Addrs) || strings.EqualFold(own, zone) {
			kept.Brokers = append(kept.Brokers, b)
			continue
		}
		dropped[b.Name] = true
		for _, a := range b.Addrs {
			droppedAddrs[a.Addr] = true
		}
	}
	for _, q := range r.Queues {
		if !dropped[q.BrokerName] {
			kept.Queues = append(kept.Queues, q)
		}
	}
	for _, f := range r.Filters {
		if !droppedAddrs[f.Addr] {
			kept.Filters = append(kept.Filters, f)
		}
	}
	return kept
}
