package fsm

import (
	"slices"

	"namesrv/fsm/elections"
)

// draft collects the changes that one command makes to a state.
type draft struct {
	base     *State
	next     State // state after the command; the method commit puts the changed tables into it
	topics   edit[*Topic]
	brokers  edit[*BrokerGroup]
	lives    edit[*Live]
	kv       edit[*Namespace]
	index    edit[brokerIndex]
	lost     edit[lostTopics]
	replicas edit[*elections.Set]
	moved    map[string][]nameChange // names of the topics that each broker gains or loses; commit updates the field index with them
	hosts    map[string][]nameChange // keys of the registrations that each host gains or loses; commit updates State.hosts with them
}

func (s *State) edit() *draft {
	return &draft{
		base:     s,
		next:     *s,
		topics:   edit[*Topic]{base: s.topics},
		brokers:  edit[*BrokerGroup]{base: s.brokers},
		lives:    edit[*Live]{base: s.lives},
		kv:       edit[*Namespace]{base: s.kv},
		index:    edit[brokerIndex]{base: s.index},
		lost:     edit[lostTopics]{base: s.lost},
		replicas: edit[*elections.Set]{base: s.replicas},
		moved:    make(map[string][]nameChange),
		hosts:    make(map[string][]nameChange),
	}
}

// commit returns the changed state. It returns the original state if the command has changed
// nothing.
func (d *draft) commit() *State {
	if !d.dirty() {
		return d.base
	}
	next := d.next
	for broker, changes := range d.moved {
		of, _ := d.index.get(broker)
		last, _ := d.index.get(next.moved)
		of.topics, of.version, of.changed = of.topics.with(changes), newVersion(), max(of.changed, d.base.applying)
		if of.topics.share(last.topics); len(of.topics) > 0 {
			next.moved = broker
		}
		if len(of.undeclared)+len(of.foreign) > 0 {
			removed := slices.DeleteFunc(changes, func(c nameChange) bool { return c.add })
			of.undeclared, of.foreign = of.undeclared.with(removed), of.foreign.with(removed)
		}
		d.index.put(broker, of)
	}
	hosts := edit[nameSet]{base: next.hosts}
	for host, changes := range d.hosts {
		keys, _ := hosts.get(host)
		if keys = keys.with(changes); len(keys) > 0 {
			hosts.put(host, keys)
		} else {
			hosts.delete(host)
		}
	}
	next.hosts = hosts.commit()
	next.topics = d.topics.commit()
	next.brokers = d.brokers.commit()
	next.lives = d.lives.commit()
	next.kv = d.kv.commit()
	next.index = d.index.commit()
	next.lost = d.lost.commit()
	next.replicas = d.replicas.commit()
	next.applying, next.changes = 0, nil
	return &next
}

func (d *draft) dirty() bool {
	return d.topics.dirty() || d.brokers.dirty() || d.lives.dirty() || d.kv.dirty() || d.lost.dirty() || d.replicas.dirty() ||
		d.next.options != d.base.options || d.next.initialized != d.base.initialized || d.next.restored != d.base.restored ||
		d.next.firstEpoch != d.base.firstEpoch || d.next.policy != d.base.policy
}

// putGroup stores a new version of a broker group.
func (d *draft) putGroup(g *BrokerGroup) {
	d.brokers.put(g.Name, g)
	of, _ := d.index.get(g.Name)
	of.changed = max(of.changed, d.base.applying)
	d.index.put(g.Name, of)
}

// topic returns a topic, including the changes that the present command has made so far. If there is no topic with that
// name, it returns an empty one.
func (d *draft) topic(name string) *Topic {
	if t, ok := d.topics.get(name); ok {
		return t
	}
	return &Topic{Name: name}
}

// replaceTopic replaces a topic by a new version of it. A topic without queue entries and static
// mappings is deleted.
func (d *draft) replaceTopic(old, next *Topic) {
	if next != old {
		d.move(old, next)
		d.store(old, next)
	}
}

// store replaces a topic like replaceTopic does, but the caller must have recorded the moves of the topic.
func (d *draft) store(old, next *Topic) {
	if c := d.base.changes; c != nil {
		c.topics = append(c.topics, topicChange{old, next})
	}
	d.count(old, -1)
	if len(next.Queues) > 0 || len(next.Mappings) > 0 {
		d.topics.put(next.Name, next)
		d.count(next, +1)
		return
	}
	if len(old.Queues) > 0 || len(old.Mappings) > 0 {
		d.topics.delete(next.Name)
	}
}

// move compares the old and the new version of a topic. It records to which brokers the topic was added, and from which
// brokers it was removed.
func (d *draft) move(old, next *Topic) {
	// A change of a topic adds queue entries or removes some, but never both. If their number is the same, the topic
	// still has the same brokers.
	if len(old.Queues) != len(next.Queues) {
		a, b := old.Queues, next.Queues
		for len(a) > 0 || len(b) > 0 {
			switch {
			case len(a) > 0 && len(b) > 0 && (a[0] == b[0] || a[0].Broker == b[0].Broker): // comparing the pointers is fast, and mostly enough
				a, b = a[1:], b[1:]
			case len(b) == 0 || len(a) > 0 && a[0].Broker < b[0].Broker:
				d.moveOne(a[0].Broker, old, next)
				a = a[1:]
			default:
				d.moveOne(b[0].Broker, old, next)
				b = b[1:]
			}
		}
	}
	if len(old.Mappings) != len(next.Mappings) {
		d.moveMappings(old, next)
	}
}

// moveMappings does the work of move for the brokers that have a static mapping in only one version of the topic. Like
// queue entries, mappings are either added or removed, so the longer list contains the shorter one.
func (d *draft) moveMappings(old, next *Topic) {
	shorter, longer := old.Mappings, next.Mappings
	if len(shorter) > len(longer) {
		shorter, longer = longer, shorter
	}
	for i := range longer {
		if broker := longer[i].BrokerName; len(shorter) > 0 && shorter[0].BrokerName == broker {
			shorter = shorter[1:]
		} else {
			d.moveOne(broker, old, next)
		}
	}
}

func (d *draft) moveOne(broker string, old, next *Topic) {
	if is := next.names(broker); is != old.names(broker) {
		d.moved[broker] = append(d.moved[broker], nameChange{name: next.Name, add: is})
	}
}

// The method count updates the totals of topics, queue entries and mappings. The parameter sign is 1 for a topic that is
// added, and -1 for one that is removed.
func (d *draft) count(t *Topic, sign int) {
	d.next.queues += sign * len(t.Queues)
	if len(t.Queues) > 0 {
		d.next.routed += sign
	}
	for _, m := range t.Mappings {
		d.next.mapped += sign * sizeOfMapping(m)
	}
}

// putLive stores the registration of an address. The parameter old is the earlier registration that is replaced, or
// nil.
func (d *draft) putLive(old, next *Live) {
	var before []string
	if old != nil {
		before = old.Filters
	}
	if !slices.Equal(before, next.Filters) {
		d.next.filters = newVersion()
	}
	key := next.key()
	if old == nil || old.Host != next.Host {
		if old != nil {
			d.hosts[old.Host] = append(d.hosts[old.Host], nameChange{name: key})
		}
		d.hosts[next.Host] = append(d.hosts[next.Host], nameChange{name: key, add: true})
	}
	d.lives.put(key, next)
}

func (d *draft) dropLive(l *Live) {
	if len(l.Filters) > 0 {
		d.next.filters = newVersion()
	}
	d.hosts[l.Host] = append(d.hosts[l.Host], nameChange{name: l.key()})
	d.lives.delete(l.key())
}
