package fleet

import (
	"cmp"
	"slices"
	"strings"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// Model answers questions about one version of the tables. It is safe for concurrent use. Do not keep it for long,
// because it holds that version in memory.
type Model struct {
	state  *fsm.State
	groups map[string]Host // what all topics of a registered group share
	losers []string        // the groups with lost topics, registered or not
}

// Of returns the model of the tables that clients are served from. It visits the groups, but not the topics.
func Of(state *fsm.State) *Model {
	m := &Model{state: state, groups: make(map[string]Host), losers: state.BrokersWithLost()}
	for g := range state.BrokerGroups() {
		_, hasMaster := g.Addr(0)
		m.groups[g.Name] = Host{Broker: g.Name, HasMaster: hasMaster, IsDrained: state.IsDrained(g.Name),
			CanAct: g.Acting && state.Settings().SupportActingMaster}
	}
	// A broker registers each topic without the bits that its brokerPermission lacks. It never changes this topic.
	if t := state.Topic(protocol.SelfTestTopic); t != nil {
		for _, q := range t.Queues {
			g := m.groups[q.Broker]
			g.Denied = protocol.PermReadWrite &^ registeredPerm(q)
			m.groups[q.Broker] = g
		}
	}
	return m
}

// State returns the tables of the model.
func (m *Model) State() *fsm.State { return m.state }

// Topic judges one topic, which need not have a route.
func (m *Model) Topic(name string) Topic {
	t := Judge(m.Route(name))
	if t.Kind == Missing && name != protocol.AutoCreateTopic {
		t.IsAutoCreated = m.Topic(protocol.AutoCreateTopic).Send.Extent != None
	}
	return t
}

// Route returns what [Judge] needs to know about a topic.
func (m *Model) Route(name string) Route {
	var r Route
	if t := m.state.Topic(name); t != nil {
		r = m.listedRoute(t)
	}
	listed := r
	for _, broker := range m.losers {
		lost := m.lostTopic(broker, name)
		if lost == nil {
			continue
		}
		if i, isListed := listed.find(broker); isListed {
			r.Hosts[i].Fault = Lost
			continue
		}
		h := m.hostOf(&fsm.QueueEntry{Broker: broker, Declared: lost.Declared, Settings: lost.Declared, Traits: lost.Traits})
		h.IsListed, h.Fault = false, cmp.Or(h.Fault, Lost)
		r.Hosts = append(r.Hosts, h)
	}
	if len(r.Hosts) > len(listed.Hosts) {
		slices.SortFunc(r.Hosts, func(a, b Host) int { return strings.Compare(a.Broker, b.Broker) })
	}
	return r
}

// listedRoute is Route without the lost topics.
func (m *Model) listedRoute(t *fsm.Topic) Route {
	r := Route{Hosts: make([]Host, len(t.Queues)), Mappings: t.Mappings}
	r.Order, r.HasOrder = m.state.ServedOrder(t.Name)
	// A broker flags the topics whose order configuration it gets in the response to a registration.
	isFlagged := r.HasOrder && m.state.Settings().ReturnOrderTopicConfigToBroker
	for i, q := range t.Queues {
		if r.Hosts[i] = m.hostOf(q); isFlagged {
			r.Hosts[i].OrderFlag = protocol.Ordered
		}
	}
	return r
}

func (m *Model) hostOf(q *fsm.QueueEntry) Host {
	h, isRegistered := m.groups[q.Broker]
	if !isRegistered {
		h = Host{Broker: q.Broker, IsDrained: m.state.IsDrained(q.Broker), Fault: Absent}
	}
	h.Read, h.Write, h.Perm, h.BrokerPerm = int(q.Settings.Read), int(q.Settings.Write), q.Settings.Perm, registeredPerm(q)
	h.OrderFlag, h.IsListed = q.Traits.Order, isRegistered
	return h
}

// ClosedBy returns the setting or command that keeps the producers of a plain topic from a queue entry, or NoReason.
// It ignores faults, so the result does not change during a failover.
func (m *Model) ClosedBy(q *fsm.QueueEntry) Reason {
	h := m.hostOf(q)
	h.IsListed, h.HasMaster, h.Fault = true, true, NoReason
	if h.IsWritable() && h.Write > 0 {
		return NoReason
	}
	return h.whyUnwritable()
}

// positionIn returns the index of a group's queue entry in a topic.
func positionIn(t *fsm.Topic, broker string) (at int, found bool) {
	return slices.BinarySearchFunc(t.Queues, broker, func(q *fsm.QueueEntry, name string) int {
		return strings.Compare(q.Broker, name)
	})
}

// registeredPerm returns the permission that the broker has for a topic. Request 217 declares none, except for an LMQ.
func registeredPerm(q *fsm.QueueEntry) int32 {
	if q.Declared == (fsm.QueueSettings{}) {
		return q.Settings.Perm
	}
	return q.Declared.Perm
}

// lostTopic returns a group's former topic, or nil. A topic that has returned with fewer queues, but some, is not lost.
func (m *Model) lostTopic(broker, topic string) *fsm.LostTopic {
	lost := m.state.Lost(broker)
	i, found := slices.BinarySearchFunc(lost, topic, func(t fsm.LostTopic, name string) int {
		return strings.Compare(t.Name, name)
	})
	if !found {
		return nil
	}
	if hasReturned := m.state.IsShrunk(broker, topic) && !m.state.Topic(topic).Queue(broker).IsClosed(); hasReturned {
		return nil
	}
	return &lost[i]
}

// Failing returns the user topics with a route that clients cannot use because of a fault, or because writes to all
// their groups were stopped. It visits all topics.
func (m *Model) Failing() map[string]Summary {
	failing, summarize, system := make(map[string]Summary), m.Summarizer(), m.state.SystemTopics()
	for t := range m.state.Topics() {
		if s := summarize(t); (s.Send.Fails() || s.Read.IsFault()) && !system.Has(t.Name) {
			failing[t.Name] = s
		}
	}
	return failing
}
