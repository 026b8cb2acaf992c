package nameserver

import (
	"cmp"
	"slices"
	"strings"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// permWrite is the bit for writing in the permission of queues.
const permWrite = 2

// maxQueues is the maximum number of queues that a route contains for one broker. Clients create an object for each
// queue, so a mistyped number of queues would make all clients of the topic run out of memory.
const maxQueues = 1 << 16

// buildRoute returns the route of a topic, or nil if it has none. As in RocketMQ's RouteInfoManager, a topic has no route
// when none of its brokers is registered.
func buildRoute(state *fsm.State, topic string) *protocol.TopicRoute {
	t := state.Topic(topic)
	if t == nil || len(t.Queues) == 0 {
		return nil
	}
	r := &protocol.TopicRoute{Mappings: mappingsOf(t)}
	for _, q := range t.Queues {
		queues := protocol.QueueData{BrokerName: q.Broker, Read: min(q.Settings.Read, maxQueues), Write: min(q.Settings.Write, maxQueues), Perm: q.Settings.Perm, SysFlag: q.Settings.SysFlag}
		if state.IsDrained(q.Broker) {
			queues.Perm &^= permWrite
		}
		g := state.Broker(q.Broker)
		if g == nil {
			r.Queues = append(r.Queues, queues)
			continue
		}
		addrs, filters := membersOf(state, g)
		r.Queues = append(r.Queues, queues)
		r.Brokers = append(r.Brokers, protocol.BrokerData{Name: g.Name, Cluster: g.Cluster, Zone: g.Zone, ActingMaster: g.Acting, Addrs: addrs})
		r.Filters = append(r.Filters, filters...)
	}
	if len(r.Brokers) == 0 {
		return nil
	}
	slices.SortStableFunc(r.Filters, func(a, b protocol.FilterServers) int { return strings.Compare(a.Addr, b.Addr) })
	opts := state.Options()
	if opts.OrderMessageEnable {
		conf, ok := state.KV(fsm.OrderNamespace, t.Name)
		r.OrderConf, r.HasOrderConf = withoutDrained(state, conf), ok
	}
	if opts.SupportActingMaster && !strings.HasPrefix(t.Name, protocol.SyncTopicPrefix) {
		actMasters(r)
	}
	return r
}

// withoutDrained removes drained brokers from the configuration of an ordered topic, such as "broker-a:4;broker-b:4". Producers
// of ordered topics write to all brokers in it, and ignore permissions.
func withoutDrained(state *fsm.State, order string) string {
	if state.Namespace(fsm.DrainNamespace) == nil {
		return order
	}
	entries := slices.DeleteFunc(strings.Split(order, ";"), func(entry string) bool {
		broker, _, _ := strings.Cut(entry, ":")
		return state.IsDrained(broker)
	})
	return strings.Join(entries, ";")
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

// membersOf returns the addresses of the brokers in a group, and their filter servers.
func membersOf(state *fsm.State, g *fsm.BrokerGroup) (addrs []protocol.BrokerAddr, filters []protocol.FilterServers) {
	for l := range state.LivesOf(g) {
		addrs = append(addrs, protocol.BrokerAddr{ID: l.ID, Addr: l.Addr})
		if len(l.Filters) > 0 {
			filters = append(filters, protocol.FilterServers{Addr: l.Addr, Servers: l.Filters})
		}
	}
	return addrs, filters
}

// actMasters lets a slave act as master in each broker group without a master: it gives the id 0 to the broker with the
// smallest id. It changes only the answer, not the tables. Consumers can then go on reading from the group. Producers
// do not write to it, since its queues are not writable.
func actMasters(r *protocol.TopicRoute) {
	for i, b := range r.Brokers {
		if !b.ActingMaster || len(b.Addrs) == 0 || hasMaster(b.Addrs) || isWritable(r.Queues, b.Name) {
			continue
		}
		addrs := slices.Clone(b.Addrs) // the original slice belongs to the tables and must not change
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
	return q != nil && q.Perm&permWrite != 0
}

// queuesOf returns the queues of a broker, or nil. The list must be sorted by broker name.
func queuesOf(queues []protocol.QueueData, broker string) *protocol.QueueData {
	at, found := slices.BinarySearchFunc(queues, broker, func(q protocol.QueueData, name string) int { return strings.Compare(q.BrokerName, name) })
	if !found {
		return nil
	}
	return &queues[at]
}

// zoneOf returns the zone of a client that asks only for the brokers of its zone.
func zoneOf(req *protocol.Command) (zone string, ok bool) {
	if !isTrue(req.ExtFields["__ZONE_MODE"]) {
		return "", false
	}
	zone = req.ExtFields["__ZONE_NAME"]
	return zone, strings.TrimSpace(zone) != ""
}

// zoneAnswer answers a route query with the brokers of one zone. Broker groups without a master are part of every
// answer. As in RocketMQ's ZoneRouteRPCHook, the list of brokers can be empty, and the JSON always has the format for
// clients before 4.9.4.
func (c *routeCache) zoneAnswer(tables routeSource, topic, zone string) *protocol.Command {
	return c.build(tables, topic, func(state *fsm.State, mayBeLarge bool) (*protocol.Command, bool) {
		r := buildRoute(state, topic)
		if r == nil {
			return noRoute(topic), true
		}
		if r = inZone(r, zone); !mayBeLarge && isLarge(r) {
			return nil, false
		}
		return withBody(r.AppendJSON(nil, protocol.Legacy)), true
	})
}

// inZone returns a route without the broker groups that have a master and belong to another zone.
func inZone(r *protocol.TopicRoute, zone string) *protocol.TopicRoute {
	kept := &protocol.TopicRoute{OrderConf: r.OrderConf, HasOrderConf: r.HasOrderConf, Mappings: r.Mappings}
	dropped := map[string]bool{}
	droppedAddrs := map[string]bool{}
	for _, b := range r.Brokers {
		if !hasMaster(b.Addrs) || strings.EqualFold(b.Zone, zone) {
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
