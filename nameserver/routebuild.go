package nameserver

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// permWrite is the bit for writing in the permission of queues.
const permWrite = 2

// maxOrderConf is the maximum size that the configuration of an ordered topic may have in a route, in bytes. Any client
// can store a large configuration, and others would then get megabytes for each query.
const maxOrderConf = 64 << 10

// maxQueues is the maximum number of queues that a route contains for one broker. Clients create an object for each
// queue. Any client can add a broker with billions of queues to a topic. Without this limit, all other clients of the
// topic would then run out of memory.
const maxQueues = 1 << 16

// buildRoute returns the route of a topic, or nil if it has none. As in RocketMQ's RouteInfoManager, a topic has no route
// when none of its brokers is registered.
func buildRoute(state *fsm.State, topic string) *protocol.TopicRoute {
	t := state.Topic(topic)
	r := routeWithout(state, t, nil)
	if r != nil && isLarge(r) && (len(crowd(state, t)) > 0 || hasUnusedMapping(r)) {
		t = withFewQueues(onlyDeclared(t))
		return routeWithout(state, t, crowd(state, t))
	}
	return r
}

// hasUnusedMapping reports whether a route contains the static mapping of a broker without queues.
func hasUnusedMapping(r *protocol.TopicRoute) bool {
	return slices.ContainsFunc(r.Mappings, func(m protocol.QueueMapping) bool { return queuesOf(r.Queues, m.BrokerName) == nil })
}

// onlyDeclared returns a topic without the brokers that have not registered it themselves, unless no broker would
// remain. Any client can add queues to such brokers (request code 217). In a route that is too large, these queues must
// not count against the hosts of the real brokers.
func onlyDeclared(t *fsm.Topic) *fsm.Topic {
	queues := slices.DeleteFunc(slices.Clone(t.Queues), func(q *fsm.QueueEntry) bool { return q.Declared == fsm.QueueSettings{} })
	if len(queues) == 0 {
		return t
	}
	return &fsm.Topic{Name: t.Name, Queues: queues, Mappings: t.Mappings}
}

// crowdedQueues replaces maxQueues in a route that is too large.
const crowdedQueues = 1024

// withFewQueues returns a topic in which no broker has more than crowdedQueues queues. Any client can register many queues
// in the name of a real broker, whose host would then be the first to be left out of the route.
func withFewQueues(t *fsm.Topic) *fsm.Topic {
	few := &fsm.Topic{Name: t.Name, Queues: make([]*fsm.QueueEntry, len(t.Queues)), Mappings: t.Mappings}
	for i, q := range t.Queues {
		entry := *q
		entry.Settings.Read, entry.Settings.Write = min(q.Settings.Read, crowdedQueues), min(q.Settings.Write, crowdedQueues)
		few.Queues[i] = &entry
	}
	return few
}

// routeWithout returns the route of a topic, but leaves out the brokers on the given hosts. Unless hosts is nil, it also
// leaves out the static mappings of brokers without queues in the route, which any client can add.
func routeWithout(state *fsm.State, t *fsm.Topic, hosts map[string]bool) *protocol.TopicRoute {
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
		addrs, filters := membersOf(state, g, hosts)
		if len(addrs) == 0 {
			continue
		}
		r.Queues = append(r.Queues, queues)
		r.Brokers = append(r.Brokers, protocol.BrokerData{Name: g.Name, Cluster: g.Cluster, Zone: g.Zone, ActingMaster: g.Acting, Addrs: addrs})
		r.Filters = append(r.Filters, filters...)
	}
	if len(r.Brokers) == 0 {
		return nil
	}
	if hosts != nil {
		r.Mappings = slices.DeleteFunc(r.Mappings, func(m protocol.QueueMapping) bool { return queuesOf(r.Queues, m.BrokerName) == nil })
	}
	slices.SortStableFunc(r.Filters, func(a, b protocol.FilterServers) int { return strings.Compare(a.Addr, b.Addr) })
	opts := state.Options()
	if opts.OrderMessageEnable {
		if conf, ok := state.KV(fsm.OrderNamespace, t.Name); len(conf) <= maxOrderConf {
			r.OrderConf, r.HasOrderConf = withoutDrained(state, conf), ok
		}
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

// mappingsOf returns the static queue mappings of a topic. If a route contains mappings, clients use only the brokers
// that have one. Any client can add a broker with a mapping to a topic, and other clients would then no longer use the
// real brokers. Therefore the result is nil if a broker has registered the topic without a mapping. All brokers of a
// static topic have one. Queues from request code 217 do not count, because any client can add them.
func mappingsOf(t *fsm.Topic) []protocol.QueueMapping {
	rest := t.Mappings // both lists are sorted by broker name
	for _, q := range t.Queues {
		if q.Declared == (fsm.QueueSettings{}) {
			continue
		}
		at := slices.IndexFunc(rest, func(m *protocol.QueueMapping) bool { return m.BrokerName >= q.Broker })
		if at < 0 || rest[at].BrokerName != q.Broker {
			return nil
		}
		rest = rest[at+1:]
	}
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

// membersOf returns the addresses of the brokers in a group, and their filter servers. It leaves out brokers on the
// given hosts.
func membersOf(state *fsm.State, g *fsm.BrokerGroup, without map[string]bool) (addrs []protocol.BrokerAddr, filters []protocol.FilterServers) {
	for l := range state.LivesOf(g) {
		if without[l.Host] {
			continue
		}
		addrs = append(addrs, protocol.BrokerAddr{ID: l.ID, Addr: l.Addr})
		if len(l.Filters) > 0 {
			filters = append(filters, protocol.FilterServers{Addr: l.Addr, Servers: l.Filters})
		}
	}
	return addrs, filters
}

// maxRoute is the number of bytes that all brokers in a route may need together. It is enough for 8000 brokers. The
// answer to a client can be up to six times as large, because special characters in names need up to six bytes there.
const maxRoute = 2 << 20

// sizeOfQueues returns how many bytes of maxRoute the queues of a broker need. A route contains only their number, but
// clients create an object for each queue. With this size, a route has at most 262,144 queues.
func sizeOfQueues(read, write int32) int { return 8 * min(max(int(read), int(write), 0), maxQueues) }

// crowd is called if the route of a topic may be too large for an answer. It returns the hosts whose brokers must be
// left out, so that the others need at most maxRoute bytes. Any client can add brokers to a topic. Therefore the hosts
// whose brokers need the most space are left out first.
func crowd(state *fsm.State, t *fsm.Topic) map[string]bool {
	sizes, mappings := make(map[string]int), make(map[string]int)
	for _, m := range mappingsOf(t) {
		mappings[m.BrokerName] = 100 + 2*len(m.BrokerName) + len(m.Scope) + len(m.Topic) + 5*len(m.CurrIDs)
	}
	for _, q := range t.Queues {
		g := state.Broker(q.Broker)
		if g == nil {
			continue
		}
		group := 200 + 2*len(g.Name) + len(g.Cluster) + len(g.Zone) + mappings[g.Name] + sizeOfQueues(q.Settings.Read, q.Settings.Write)
		for l := range state.LivesOf(g) {
			sizes[l.Host] += group + 2*len(l.Addr) + sizeOfList(l.Filters)
		}
	}
	return largestHosts(sizes, maxRoute)
}

// largestHosts gets the bytes that the brokers of each host need in an answer. It returns the hosts that must be left
// out, the largest first, so that the others need at most limit bytes.
func largestHosts(sizes map[string]int, limit int) map[string]bool {
	total := 0
	for _, size := range sizes {
		total += size
	}
	hosts := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b)) })
	out := make(map[string]bool)
	for _, host := range hosts[:max(len(hosts), 1)-1] { // at least one host stays, because the answer would otherwise be empty
		if total <= limit {
			break
		}
		out[host] = true
		total -= sizes[host]
	}
	return out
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
