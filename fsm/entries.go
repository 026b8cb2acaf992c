package fsm

import (
	"slices"
	"weak"

	"namesrv/fsm/masters"
	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// maxShared is the maximum number of different queue entries that are remembered for each broker, so that topics with
// equal settings can share them. Most brokers need only a few. The limit bounds the memory for brokers whose topics
// have many different settings.
const maxShared = 64

// brokerIndex describes the topics of one broker name, so that commands find these topics without a search in the whole
// topic table. The first three fields are derived from the topics, and snapshots do not contain them.
type brokerIndex struct {
	topics   table.NameSet // names of the topics with a queue entry or a static mapping of the broker
	shared   []*QueueEntry // queue entries that topics share, at most maxShared
	revision TableRevision // changes when a queue entry of the broker or another field of brokerIndex changes
	changed  uint64        // log index of the last command that changed the broker group or its queue entries

	// undeclared and requests are used only if the option deleteTopicWithBrokerRegistration is on. With them,
	// registerOp.dropDeleted finds out which topics the broker has deleted.
	undeclared table.NameSet // topics that no registration with the newest DataVersion contains
	requests   []uint64      // hashes of the registrations that were received since undeclared last changed; nil if deleteTopicWithBrokerRegistration was off

	// Only the rules in level1.go set foreign and host, except that host is UnknownHost for converted topics.
	foreign table.NameSet // topics that the broker itself has never registered, but a client on another host has
	host    string        // host that has registered the topics of the broker
}

// mayHaveEntry returns false only if no queue entry of the broker matches. Until shared is full, it contains them all.
func (of brokerIndex) mayHaveEntry(matches func(*QueueEntry) bool) bool {
	return len(of.shared) == maxShared || slices.ContainsFunc(of.shared, matches)
}

// entrySource returns queue entries for the topics of one broker name. Topics with equal settings share one queue
// entry, which saves most of the memory. A command calls the method get for each topic that it changes, and then the
// method keep once.
type entrySource struct {
	d      *draft
	broker string
	known  map[QueueEntry]*QueueEntry // shared queue entries by their content; nil until the first call of get
	fresh  []*QueueEntry              // queue entries that this command has created
	lists  queueLists                 // lists to which this command has added these queue entries
	recent [4]*QueueEntry             // the latest results of get, which are faster to search than known
}

func (d *draft) entriesOf(broker string) *entrySource {
	return &entrySource{d: d, broker: broker, lists: make(queueLists)}
}

// get returns the queue entry with the given settings. All topics of the broker with these settings share this entry.
// get also marks the topics of the broker as changed, because its callers store the entry in a topic.
func (es *entrySource) get(declared, settings QueueSettings, traits protocol.TopicTraits) *QueueEntry {
	for _, e := range es.recent {
		if e != nil && e.Declared == declared && e.Settings == settings && e.Traits == traits {
			return e
		}
	}
	if es.known == nil {
		es.known = make(map[QueueEntry]*QueueEntry)
		before, _ := es.d.index.Get(es.broker)
		for _, e := range before.shared {
			es.known[*e] = e
		}
	}
	want := QueueEntry{Broker: es.broker, Declared: declared, Settings: settings, Traits: traits}
	e, ok := es.known[want]
	if !ok {
		e = new(want)
		es.known[want] = e
		es.fresh = append(es.fresh, e)
	}
	copy(es.recent[1:], es.recent[:])
	es.recent[0] = e
	return e
}

// keep must be called when a command has finished its changes to the topics of one broker. If the command has stored
// queue entries in these topics, keep gives the topics of the broker a new [Version]. It also remembers up to maxShared
// queue entries of the broker, so that later commands can use them for other topics with the same settings.
func (es *entrySource) keep() {
	if es.recent[0] == nil {
		return
	}
	next, _ := es.d.index.Get(es.broker)
	next.revision, next.changed = table.NewRevision(), max(next.changed, es.d.base.applying)
	if fresh := min(maxShared-len(next.shared), len(es.fresh)); fresh > 0 {
		next.shared = append(next.shared[:len(next.shared):len(next.shared)], es.fresh[:fresh]...)
	}
	es.d.index.Put(es.broker, next)
}

// trim forgets all but the first maxShared new queue entries, so that the entrySource needs little memory. Topics
// cannot share the others any more.
func (es *entrySource) trim() {
	if len(es.fresh) > maxShared {
		for _, e := range es.fresh[maxShared:] {
			delete(es.known, *e)
		}
		es.fresh = es.fresh[:maxShared]
	}
}

// RegistrationCacheKey identifies the data with which a registration is compared: the earlier registration of the broker, its group,
// its topics, the elected master and the options. Two values are equal (==) only if they stand for the same data.
// A caller can keep a RegistrationCacheKey for a long time, because it does not keep this data in memory.
type RegistrationCacheKey struct {
	group      weak.Pointer[BrokerGroup]
	registered registeredKey
	entries    TableRevision
	lost       uint64 // log index at which the group last lost topics
	settings   ClusterSettings
	elected    electedKey
}

// electedKey identifies a [masters.Record] without its history, on which no registration depends.
type electedKey struct {
	members    weak.Pointer[masters.GroupMember]
	syncEpoch  int32 // it rises with every change of the master or the in-sync set
	switchover masters.Switchover
}

func electedKeyOf(record *masters.Record) electedKey {
	if record == nil {
		return electedKey{}
	}
	return electedKey{weak.Make(&record.Members[0]), record.SyncEpoch, record.Switchover}
}

// registeredKey is a registration without its log index, which changes whenever another peer logs its copy of a request.
type registeredKey struct {
	timeoutMillis int64 // 0 if the broker is not registered
	dataVersion   protocol.DataVersion
	haAddr, host  string
	filters       TableRevision
}

// RegistrationCacheKey returns the [RegistrationCacheKey] for registrations of the broker with the given names and address. It saves work when a
// broker repeats its registration. If the first registration was accepted and changed nothing, and the RegistrationCacheKey is still
// the same, the repeated registration changes nothing either.
func (s *State) RegistrationCacheKey(cluster, broker, addr string) RegistrationCacheKey {
	index, _ := s.index.Get(broker)
	lost, _ := s.lost.Get(broker)
	var live registeredKey
	if l := s.Registered(cluster, broker, addr); l != nil {
		live = registeredKey{l.TimeoutMillis, l.DataVersion, l.HAServerAddr, l.Host, s.filters}
	}
	return RegistrationCacheKey{
		group:      weak.Make(s.BrokerGroup(broker)),
		registered: live,
		entries:    index.revision,
		lost:       lost.index,
		settings:   s.settings,
		elected:    electedKeyOf(s.MasterRecord(broker)),
	}
}

// queueLists lets topics share their lists of queue entries. Most topics of a cluster have the same queues on the same
// brokers, and a command usually changes all of them in the same way. Topics that shared a list before the command then
// share the changed list, too. Without this, a registration would copy the list of each topic of the broker, and these
// lists would take most of the memory of the topic table.
//
// A queueLists remembers the changes of one command.
type queueLists map[listChange][]*QueueEntry

// listChange identifies a changed list of queue entries: the list before the change, and the queue entry that the change
// added to it. The field added is nil if the change has only removed queue entries or write permissions.
type listChange struct {
	before **QueueEntry // address of the first element, because two lists never share an element; nil for the empty list
	added  *QueueEntry
}

// changed returns the list that results from a change of the list before. It calls the function change only if this
// command has not changed the same list in the same way yet.
func (l queueLists) changed(before []*QueueEntry, added *QueueEntry, change func() []*QueueEntry) []*QueueEntry {
	key := listChange{added: added}
	if len(before) > 0 {
		key.before = &before[0]
	}
	after, known := l[key]
	if !known {
		after = change()
		l[key] = after
	}
	return after
}

// sharesQueues reports whether two topics exist and use the same memory for their lists of queue entries.
func sharesQueues(a, b *Topic) bool {
	return a != nil && b != nil && len(a.Queues) > 0 && len(a.Queues) == len(b.Queues) && &a.Queues[0] == &b.Queues[0]
}
