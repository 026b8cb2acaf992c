package fsm

import (
	"slices"

	"namesrv/fsm/masters"
	"namesrv/fsm/table"
)

// draft collects the changes that one command makes to a state.
type draft struct {
	base          *State
	next          State // state after the command; the method commit puts the changed tables into it
	topics        table.Edit[*Topic]
	groups        table.Edit[*BrokerGroup]
	registered    table.Edit[*RegisteredBroker]
	kv            table.Edit[*Namespace]
	index         table.Edit[brokerIndex]
	lost          table.Edit[lostTopics]
	masterRecords table.Edit[*masters.Record]
	moved         map[string][]table.NameChange // names of the topics that each broker gains or loses; commit updates the field index with them
}

func (s *State) edit() *draft {
	return &draft{
		base:          s,
		next:          *s,
		topics:        s.topics.Edit(),
		groups:        s.groups.Edit(),
		registered:    s.registered.Edit(),
		kv:            s.kv.Edit(),
		index:         s.index.Edit(),
		lost:          s.lost.Edit(),
		masterRecords: s.masterRecords.Edit(),
		moved:         make(map[string][]table.NameChange),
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
		of, _ := d.index.Get(broker)
		last, _ := d.index.Get(next.moved)
		of.topics, of.revision, of.changed = of.topics.With(changes), table.NewRevision(), max(of.changed, d.base.applying)
		if of.topics.Share(last.topics); len(of.topics) > 0 {
			next.moved = broker
		}
		if len(of.undeclared)+len(of.foreign) > 0 {
			removed := slices.DeleteFunc(changes, func(c table.NameChange) bool { return c.Add })
			of.undeclared, of.foreign = of.undeclared.With(removed), of.foreign.With(removed)
		}
		d.index.Put(broker, of)
	}
	next.topics = d.topics.Commit()
	next.groups = d.groups.Commit()
	next.registered = d.registered.Commit()
	next.kv = d.kv.Commit()
	next.index = d.index.Commit()
	next.lost = d.lost.Commit()
	next.masterRecords = d.masterRecords.Commit()
	next.applying, next.changes = 0, nil
	return &next
}

func (d *draft) dirty() bool {
	return d.topics.Dirty() || d.groups.Dirty() || d.registered.Dirty() || d.kv.Dirty() || d.lost.Dirty() || d.masterRecords.Dirty() ||
		len(d.next.droppedLists) != len(d.base.droppedLists) ||
		d.next.settings != d.base.settings || d.next.initialized != d.base.initialized || d.next.restored != d.base.restored ||
		d.next.firstEpoch != d.base.firstEpoch || d.next.policy != d.base.policy || d.next.views != d.base.views
}

// putGroup stores a new version of a broker group.
func (d *draft) putGroup(g *BrokerGroup) {
	d.groups.Put(g.Name, g)
	of, _ := d.index.Get(g.Name)
	of.changed = max(of.changed, d.base.applying)
	d.index.Put(g.Name, of)
}

// topic returns a topic, including the changes that the present command has made so far. If there is no topic with that
// name, it returns an empty one.
func (d *draft) topic(name string) *Topic {
	if t, ok := d.topics.Get(name); ok {
		return t
	}
	return &Topic{Name: name}
}

// replaceTopic replaces a topic by a new version of it. A topic without queue entries and static
// mappings is deleted.
func (d *draft) replaceTopic(old, next *Topic) {
	if next != old {
		d.move(old, next)
		d.store(topicChange{old: old, next: next})
	}
}

// store replaces a topic like replaceTopic does, but the caller must have recorded the moves of the topic.
func (d *draft) store(change topicChange) {
	old, next := change.old, change.next
	if c := d.base.changes; c != nil {
		c.topics = append(c.topics, change)
	}
	d.count(old, -1)
	if len(next.Queues) > 0 || len(next.Mappings) > 0 {
		d.topics.Put(next.Name, next)
		d.count(next, +1)
		return
	}
	if len(old.Queues) > 0 || len(old.Mappings) > 0 {
		d.topics.Delete(next.Name)
	}
}

// expectChanges reserves memory for the history of a command that changes many topics.
func (d *draft) expectChanges(topics int) {
	if c := d.base.changes; c != nil {
		c.topics = slices.Grow(c.topics, topics)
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
		d.moved[broker] = append(d.moved[broker], table.NameChange{Name: next.Name, Add: is})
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

// putRegistered stores the registration of an address. The parameter old is the earlier registration that is replaced, or
// nil.
func (d *draft) putRegistered(old, next *RegisteredBroker) {
	var before []string
	if old != nil {
		before = old.Filters
	}
	if !slices.Equal(before, next.Filters) || old != nil && old.Declared != next.Declared {
		d.next.filters = table.NewRevision()
	}
	d.registered.Put(next.key(), next)
}

func (d *draft) dropRegistered(l *RegisteredBroker) {
	if len(l.Filters) > 0 {
		d.next.filters = table.NewRevision()
	}
	d.registered.Delete(l.key())
}
