package format1

import (
	"maps"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/fsm/fsmpb"
	"namesrv/internal/format1/format1pb"
)

// defaultTimeoutMillis is the timeout of a broker that names none.
const defaultTimeoutMillis = 120_000

// register applies request code 103. A refused registration is no error.
func (t *tables) register(r *format1pb.Register, index uint64) error {
	queues, err := rows(r.Queues, len(r.Topics))
	if err != nil || r.Broker == "" || r.Addr == "" || r.Cluster == "" {
		return err
	}
	var holder *format1pb.Live // registration that has the broker id
	if g := t.groups[r.Broker]; g != nil {
		holder = g.members[r.Id]
	}
	known := t.registered[key(r.Cluster, r.Addr)]
	switch {
	case holder != nil && holder.Addr != r.Addr && holder.Cluster == r.Cluster && holder.DataVersion.GetStateVersion() > r.DataVersion.GetStateVersion():
		if known != nil { // another broker was elected later
			t.remove(known)
		}
		return nil
	case holder == nil && r.HasTable && len(r.Topics) == 1: // an unknown broker has sent only a changed topic
		return nil
	case known != nil && known.Broker != r.Broker:
		t.remove(known)
		known = nil
	}
	g := t.join(r, registeredOf(r, known, index))
	isPrimeSlave := r.Acting != fsmpb.Acting_ACTING_ABSENT && r.Id != masterID && r.Id == g.minID()
	if !r.HasTable || r.Id != masterID && !isPrimeSlave {
		return nil
	}
	if isPrimeSlave && g.acting && g.members[masterID] == nil {
		for i := range queues {
			queues[i].Perm = withoutWrite(queues[i].Perm)
		}
	}
	t.putTopics(r, queues, holder == nil || known == nil || !proto.Equal(known.DataVersion, r.DataVersion))
	return nil
}

// registeredOf returns the registration that a command stores. known is the one that it replaces, or nil.
func registeredOf(r *format1pb.Register, known *format1pb.Live, index uint64) *format1pb.Live {
	l := &format1pb.Live{
		Cluster: r.Cluster, Addr: r.Addr, Broker: r.Broker, Id: r.Id, Registered: index, Birth: index,
		TimeoutMillis: r.TimeoutMillis, DataVersion: r.DataVersion, HaServerAddr: r.HaServerAddr, Filters: r.Filters,
	}
	if l.TimeoutMillis <= 0 {
		l.TimeoutMillis = defaultTimeoutMillis
	}
	if !r.HasFilters {
		l.Filters = known.GetFilters()
	}
	if known != nil && !r.NewBirth {
		l.Birth = known.Birth
	}
	return l
}

// join stores a registration in its group, in place of those with the same address or the same id.
func (t *tables) join(r *format1pb.Register, l *format1pb.Live) *group {
	g := t.groups[r.Broker]
	if g == nil {
		g = newGroup()
		t.groups[r.Broker] = g
	}
	for _, other := range g.members {
		if other.Addr == r.Addr || other.Id == r.Id {
			t.forget(other)
		}
	}
	g.cluster, g.zone, g.acting = r.Cluster, r.Zone, r.Acting == fsmpb.Acting_ACTING_TRUE
	t.enter(l)
	return g
}

// putTopics stores the topics of a registration. Unless its data version is new, it only adds missing topics.
func (t *tables) putTopics(r *format1pb.Register, queues []fsm.QueueSettings, isNew bool) {
	named := make(map[string]fsm.QueueSettings, len(r.Topics))
	for i, topic := range r.Topics {
		named[topic] = queues[i]
	}
	stored := t.groups[r.Broker].queues
	if t.options.GetDeleteTopicWithBrokerRegistration() && len(r.Mappings) == 0 {
		maps.DeleteFunc(stored, func(topic string, _ fsm.QueueSettings) bool {
			_, isNamed := named[topic]
			return !isNamed
		})
	}
	for topic, q := range named {
		if _, found := stored[topic]; isNew || !found {
			stored[topic] = q
		}
	}
	if isNew {
		t.putMappings(r.Mappings)
	}
}
