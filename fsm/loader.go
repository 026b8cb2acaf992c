package fsm

import (
	"errors"
	"fmt"
	"slices"

	"namesrv/fsm/eventlog"
	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/table"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

var (
	errOrder   = errors.New("records are not in order")
	errNoMeta  = errors.New("the meta record must come first and appear only once")
	errNoKind  = errors.New("record has no kind")
	errListing = errors.New("live entries do not match the broker addresses")
)

// Kinds of records in a snapshot, in the order in which they are written.
const (
	partMeta = iota + 1
	partBrokers
	partRegistered
	partTopics
	partKV
	partLost
	partEvents
	partMasterRecords
)

// loader builds a state from the records of a snapshot, and checks the invariants that
// doc.go lists.
type loader struct {
	d       *draft
	part    int
	last    string                   // key of the latest record that has a key
	entries []*entrySource           // queue entries of each broker, in the order of the broker records
	lists   map[string][]*QueueEntry // lists of queue entries by their encoded content, so that topics can share them
	listed  int                      // number of addresses in all broker groups
	covered map[memberKey]struct{}   // addresses whose registration was read

	listBytes int // estimated memory of the map lists

	namespace *Namespace
	values    table.Edit[string]
	lastValue string

	events []*history.Event
	meta   *fsmpb.Meta
}

// The loader remembers lists of queue entries so that topics can share them. If all topics differ, remembering all lists
// would take as much memory as the tables.
const (
	maxListBytes = 4 << 20
	listOverhead = 80 // bytes that a remembered list takes in addition to its encoded content
)

// memberKey identifies an address in a broker group by the name of the group and the broker id.
type memberKey struct {
	broker string
	id     int64
}

func newLoader() *loader {
	return &loader{d: emptyState().edit(), covered: make(map[memberKey]struct{}), lists: make(map[string][]*QueueEntry)}
}

func (l *loader) add(m *fsmpb.Record) error {
	if _, isMeta := m.Kind.(*fsmpb.Record_Meta); isMeta != (l.part == 0) {
		return errNoMeta
	}
	switch kind := m.Kind.(type) {
	case *fsmpb.Record_Meta:
		l.part = partMeta
		l.d.next.initialized = kind.Meta.Initialized
		l.d.next.settings = l.d.next.settings.with(kind.Meta.Options)
		l.d.next.policy = kind.Meta.Policy
		l.d.next.views = l.d.next.views.With(loadViews(kind.Meta.Views))
		l.meta = kind.Meta
		l.d.next.firstEpoch = kind.Meta.FirstEpoch
		return l.addDeletedTopics(kind.Meta.DeletedTopics)
	case *fsmpb.Record_Broker:
		return l.addBroker(kind.Broker)
	case *fsmpb.Record_RegisteredBroker:
		return l.addRegistered(kind.RegisteredBroker)
	case *fsmpb.Record_Topic:
		return l.addTopic(kind.Topic)
	case *fsmpb.Record_Namespace:
		return l.addNamespace(kind.Namespace)
	case *fsmpb.Record_Value:
		return l.addValue(kind.Value.Key, kind.Value.Value)
	case *fsmpb.Record_Lost:
		return l.addLost(kind.Lost)
	case *fsmpb.Record_Event:
		return l.addEvent(kind.Event)
	case *fsmpb.Record_MasterRecord:
		return l.addMasterRecord(kind.MasterRecord)
	}
	return errNoKind
}

// step checks that the records of a snapshot are sorted by kind, and then by key.
func (l *loader) step(part int, key string) error {
	if part < l.part || part == l.part && key <= l.last {
		return fmt.Errorf("%w: %q", errOrder, key)
	}
	l.part, l.last = part, key
	return nil
}

func (l *loader) addBroker(m *fsmpb.Broker) error {
	g := &BrokerGroup{
		Name:    m.Name,
		Cluster: m.Cluster,
		Zone:    m.Zone,
		Acting:  m.Acting,
		Addrs:   make([]protocol.BrokerAddr, len(m.Addrs)),

		clusters: make([]string, len(m.Addrs)), // addRegistered adds the cluster of each address later
	}
	if err := l.step(partBrokers, g.Name); err != nil {
		return err
	}
	if len(m.Addrs) == 0 || len(m.Addrs) != len(m.Ids) {
		return fmt.Errorf("broker %q: %w", g.Name, errColumns)
	}
	seen := make(map[string]struct{}, len(m.Addrs))
	for i, addr := range m.Addrs {
		if i > 0 && m.Ids[i] <= m.Ids[i-1] {
			return fmt.Errorf("broker %q: %w", g.Name, errOrder)
		}
		g.Addrs[i] = protocol.BrokerAddr{ID: m.Ids[i], Addr: addr}
		seen[addr] = struct{}{}
	}
	if len(seen) != len(g.Addrs) {
		return fmt.Errorf("broker %q lists an address twice", g.Name)
	}
	l.d.index.Put(g.Name, brokerIndex{requests: m.Requests, undeclared: table.NameSetOf(m.Undeclared), foreign: table.NameSetOf(m.Foreign), host: m.Host, changed: m.Changed})
	l.entries = append(l.entries, l.d.entriesOf(g.Name))
	l.listed += len(g.Addrs)
	l.d.groups.Put(g.Name, g)
	return nil
}

func (l *loader) addRegistered(m *fsmpb.RegisteredBroker) error {
	registered := &RegisteredBroker{
		Cluster:       m.Cluster,
		Addr:          m.Addr,
		Broker:        m.Broker,
		ID:            m.Id,
		LogIndex:      m.Registered,
		TimeoutMillis: m.TimeoutMillis,
		DataVersion:   loadDataVersion(m.DataVersion),
		HAServerAddr:  m.HaServerAddr,
		Filters:       m.Filters,
		Declared:      views.Declarations(m.Declared),
		Host:          m.Host,
	}
	if err := l.step(partRegistered, registered.key()); err != nil {
		return err
	}
	at := memberKey{broker: registered.Broker, id: registered.ID}
	g, ok := l.d.groups.Get(registered.Broker)
	if !ok {
		return fmt.Errorf("%w: no broker %q", errListing, registered.Broker)
	}
	pos, ok := g.find(registered.ID)
	if !ok || g.Addrs[pos].Addr != registered.Addr {
		return fmt.Errorf("%w: broker %q does not list %q", errListing, registered.Broker, registered.Addr)
	}
	if _, twice := l.covered[at]; twice {
		return fmt.Errorf("%w: %q has two live entries", errListing, registered.Addr)
	}
	l.covered[at] = struct{}{}
	g.clusters[pos] = registered.Cluster
	l.d.putRegistered(nil, registered)
	return nil
}

func (l *loader) addTopic(m *fsmpb.Topic) error {
	t := &Topic{Name: m.Name}
	if err := l.step(partTopics, t.Name); err != nil {
		return err
	}
	var err error
	if t.Queues, err = l.loadQueues(m); err != nil {
		return fmt.Errorf("topic %q: %w", t.Name, err)
	}
	mappings, err := loadMappings(m.Mappings)
	if err != nil {
		return fmt.Errorf("topic %q: %w", t.Name, err)
	}
	for i, mapping := range mappings {
		if mapping.Topic != t.Name || i > 0 && mapping.BrokerName <= mappings[i-1].BrokerName {
			return fmt.Errorf("topic %q: mappings: %w", t.Name, errOrder)
		}
		if _, ok := l.d.groups.Get(mapping.BrokerName); !ok {
			return fmt.Errorf("topic %q: mapping of an unknown broker %q", t.Name, mapping.BrokerName)
		}
		t.Mappings = append(t.Mappings, new(mapping)) // a pointer into the slice would keep deleted mappings in memory
	}
	l.d.replaceTopic(&Topic{Name: t.Name}, t)
	return nil
}

func (l *loader) loadQueues(m *fsmpb.Topic) ([]*QueueEntry, error) {
	rows, err := rowCount(m.Queues)
	if err != nil {
		return nil, err
	}
	declared, err := rowCount(m.Declared)
	if err != nil {
		return nil, err
	}
	if rows != len(m.Brokers) || declared != rows {
		return nil, errRowCount
	}
	if err := checkTraits(m.Traits, rows); err != nil {
		return nil, err
	}
	content := string(marshal(&fsmpb.Topic{Brokers: m.Brokers, Queues: m.Queues, Declared: m.Declared, Traits: m.Traits}))
	if queues, known := l.lists[content]; known {
		return queues, nil
	}
	queues := make([]*QueueEntry, rows)
	for i, pos := range m.Brokers {
		if int(pos) >= len(l.entries) || i > 0 && pos <= m.Brokers[i-1] {
			return nil, errOrder
		}
		queues[i] = l.entries[pos].get(row(m.Declared, i), row(m.Queues, i), traitsAt(m.Traits, i))
		l.entries[pos].trim()
	}
	if l.listBytes += listOverhead + len(content); l.listBytes > maxListBytes {
		clear(l.lists)
		l.listBytes = 0
	}
	l.lists[content] = queues
	return queues, nil
}

func (l *loader) addNamespace(name string) error {
	if err := l.step(partKV, name); err != nil {
		return err
	}
	l.closeNamespace()
	l.namespace = &Namespace{Name: name, values: table.New(sizeOfValue)}
	l.values = l.namespace.values.Edit()
	return nil
}

func (l *loader) addValue(key, value string) error {
	if l.part != partKV || l.namespace == nil || l.values.Dirty() && key <= l.lastValue {
		return fmt.Errorf("%w: value %q", errOrder, key)
	}
	l.lastValue = key
	l.values.Put(key, value)
	return nil
}

// bytes estimates the memory of the tables that were read so far. This includes the KV namespace whose keys are being
// read.
func (l *loader) bytes() int64 {
	size := l.d.bytes() + l.d.lost.Bytes() + l.d.masterRecords.Bytes()
	if l.namespace != nil {
		size += l.values.Bytes()
	}
	return size
}

// closeNamespace stores the KV namespace whose values were read last.
func (l *loader) closeNamespace() {
	if l.namespace != nil {
		l.namespace.values = l.values.Commit()
		l.d.kv.Put(l.namespace.Name, l.namespace)
	}
}

// finish returns the state after the last record of the snapshot.
func (l *loader) finish() (*State, error) {
	if l.part == 0 {
		return nil, errNoMeta
	}
	if len(l.covered) != l.listed {
		return nil, errListing
	}
	for _, entries := range l.entries {
		entries.keep()
	}
	l.closeNamespace()
	s := l.d.commit()
	for broker, of := range s.index.Pairs() {
		for _, name := range slices.AppendSeq(slices.Collect(of.undeclared.All()), of.foreign.All()) {
			if t := s.Topic(name); t == nil || !t.names(broker) {
				return nil, fmt.Errorf("broker %q has no topic %q", broker, name)
			}
		}
	}
	var err error
	if s.droppedLists, err = loadDroppedLists(l.meta.DroppedLists, l.meta.DroppedClusters); err != nil {
		return nil, err
	}
	s.outages = l.meta.Outages
	s.history = eventlog.Restored(l.events, l.meta.DroppedEvents)
	s.vacancies = loadVacancies(l.meta.Vacancies)
	s.deletions, s.unregistrations = deletionLog{settled: l.meta.Deletions}, l.meta.Unregistrations
	return s, nil
}

func (l *loader) addEvent(m *fsmpb.Event) error {
	if l.part == partEvents && m.Index < l.events[len(l.events)-1].Index {
		return fmt.Errorf("%w: event %d", errOrder, m.Index)
	}
	l.part = partEvents
	l.events = append(l.events, &history.Event{
		Index: m.Index, Millis: m.Millis, Kind: m.Kind, Title: m.Title, Detail: m.Detail, Why: m.Why,
		Broker: m.Broker, Address: m.Address, Topics: m.Topics, MoreTopics: int(m.MoreTopics), BrokerCluster: m.BrokerCluster,
		Namespace: m.Namespace, Key: m.Key, Setting: m.Setting, Member: m.Member, Cause: loadCause(m.Cause),
	})
	return nil
}
