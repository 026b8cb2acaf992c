package fsm

import (
	"iter"
	"slices"
	"strings"

	"namesrv/fsm/eventlog"
	"namesrv/fsm/fsmpb"
	"namesrv/fsm/masters"
	"namesrv/fsm/table"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

// State is one version of all tables. It never changes. A command creates a new State, which
// shares all unchanged data with the old one. Use [New] to create the first State.
type State struct {
	topics     table.Table[*Topic]
	groups     table.Table[*BrokerGroup]
	registered table.Table[*RegisteredBroker]
	kv         table.Table[*Namespace]
	filters    TableRevision            // see FiltersRevision
	index      table.Table[brokerIndex] // the topics of each broker name; derived from the topics
	moved      string                   // name of the broker whose list of topics was the last to change, and is not empty; see table.NameSet.Share
	lost       table.Table[lostTopics]  // lost topics of each broker name

	droppedLists []droppedList // see droppedlists.go

	masterRecords table.Table[*masters.Record] // members and elected master of each broker name, for brokers that use the controller
	firstEpoch    int32                        // highest epoch of all deleted master records

	settings    ClusterSettings
	policy      string // text of the access policy
	views       *views.Set
	initialized bool
	restored    TableRevision  // changes with each Restore command; not part of snapshots
	applying    uint64         // log index of the command that is being applied to this state, for draft
	rules       rules          // of that command; otherwise currentRules
	changes     *changedTopics // collects the changes of the command that is being applied, for the history; nil outside of FSM.Apply
	history     eventlog.Log
	deletions   deletionLog // see withDeletion

	unregistrations []*fsmpb.Unregistration // see withUnregistration
	vacancies       []Vacancy               // see withVacancies
	outages         []*fsmpb.Outage         // see outages.go
	deleted         deletedTopics           // see deletedtopics.go

	routed int // number of topics with at least one queue entry
	queues int // number of queue entries of all topics
	mapped int // estimated memory of all static mappings, in bytes
}

func emptyState() *State {
	return &State{
		topics:     table.New(sizeOfTopic),
		groups:     table.New(sizeOfGroup),
		registered: table.New(sizeOfRegistered),
		kv:         table.New(sizeOfNamespace),
		filters:    table.NewRevision(),
		index:      table.New(sizeOfIndex),
		lost:       table.New(sizeOfLost),

		masterRecords: table.New(sizeOfMasterRecord),
		deleted:       newDeletedTopics(),
		settings:      DefaultSettings(),
		rules:         currentRules,
	}
}

// Topic returns a topic, or nil if there is none. Some topics have no queues, but only the queue mappings of a RocketMQ
// static topic. Such a topic has no route, and is not part of any list of topics.
func (s *State) Topic(name string) *Topic {
	t, _ := s.topics.Get(name)
	return t
}

// Topics returns all topics with at least one queue entry, sorted by name.
func (s *State) Topics() iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		for t := range s.topics.All() {
			if len(t.Queues) > 0 && !yield(t) {
				return
			}
		}
	}
}

// TopicsOf returns the names of all topics with a queue entry on one of the brokers, sorted.
func (s *State) TopicsOf(brokers []string) []string {
	sorted := slices.Compact(slices.Sorted(slices.Values(brokers)))
	var names []string
	var matches []match
	topics := s.topics.Cursor()
	for name := range s.topicsWith(sorted) {
		t, _ := topics.Get(name)
		if matches = appendMatches(matches[:0], t.Queues, sorted); len(matches) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// TopicsAt returns how many topics have queues or a static mapping on a broker group. It takes constant time.
func (s *State) TopicsAt(broker string) int {
	of, _ := s.index.Get(broker)
	return of.topics.Len()
}

// TopicCount counts the topics of a broker group. It leaves out the topic with which brokers find the other members of
// their group, because nobody may read or write it.
type TopicCount struct {
	All   int
	Write int // those with write permission
	Users int // those that are no system topics
}

// CountTopics counts the topics of each broker group. It looks at all topics, which takes milliseconds if there are many.
func (s *State) CountTopics() map[string]TopicCount {
	type sharedList struct {
		queues     []*QueueEntry
		all, users int
	}
	type listKey struct {
		first  **QueueEntry
		length int
	}
	lists, system := make(map[listKey]sharedList), s.SystemTopics()
	for topic := range s.Topics() {
		if strings.HasPrefix(topic.Name, protocol.SyncTopicPrefix) {
			continue
		}
		key := listKey{&topic.Queues[0], len(topic.Queues)}
		list := lists[key]
		list.queues, list.all = topic.Queues, list.all+1
		if !system.Has(topic.Name) {
			list.users++
		}
		lists[key] = list
	}
	byEntry := make(map[*QueueEntry]*TopicCount) // hashing a pointer is faster than hashing the broker's name
	for _, list := range lists {
		for _, queues := range list.queues {
			sum := byEntry[queues]
			if sum == nil {
				sum = new(TopicCount)
				byEntry[queues] = sum
			}
			sum.All, sum.Users = sum.All+list.all, sum.Users+list.users
		}
	}
	counts := make(map[string]TopicCount)
	for queues, sum := range byEntry {
		count := counts[queues.Broker]
		count.All, count.Users = count.All+sum.All, count.Users+sum.Users
		if queues.Settings.Perm&protocol.PermWrite != 0 {
			count.Write += sum.All
		}
		counts[queues.Broker] = count
	}
	return counts
}

// topicsWith returns at least the names of all topics with a queue entry or a static mapping of one of the brokers,
// sorted. If the brokers have many topics, it returns all topics that exist, because this is faster.
func (s *State) topicsWith(brokers []string) iter.Seq[string] {
	if len(brokers) == 1 {
		return s.TopicNamesAt(brokers[0]).All()
	}
	count := 0
	for _, broker := range brokers {
		count += s.TopicsAt(broker)
	}
	if count >= s.topics.Len() {
		return func(yield func(string) bool) {
			for name := range s.topics.Pairs() {
				if !yield(name) {
					return
				}
			}
		}
	}
	var names []string
	seen := make(map[string]bool)
	for _, broker := range brokers {
		for name := range s.TopicNamesAt(broker).All() {
			if !seen[name] {
				seen[name], names = true, append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Values(names)
}

// BrokerGroup returns the broker group with the given broker name, or nil.
func (s *State) BrokerGroup(name string) *BrokerGroup {
	g, _ := s.groups.Get(name)
	return g
}

// BrokerGroups returns all broker groups, sorted by broker name.
func (s *State) BrokerGroups() iter.Seq[*BrokerGroup] { return s.groups.All() }

// Clusters returns all clusters with their broker names, both sorted by name.
func (s *State) Clusters() []protocol.Cluster {
	at := make(map[string]int)
	var clusters []protocol.Cluster
	for g := range s.groups.All() {
		i, ok := at[g.Cluster]
		if !ok {
			i = len(clusters)
			at[g.Cluster] = i
			clusters = append(clusters, protocol.Cluster{Name: g.Cluster})
		}
		clusters[i].Brokers = append(clusters[i].Brokers, g.Name)
	}
	slices.SortFunc(clusters, func(a, b protocol.Cluster) int { return strings.Compare(a.Name, b.Name) })
	return clusters
}

// ClusterBrokers returns the broker names of one cluster, sorted.
func (s *State) ClusterBrokers(cluster string) []string {
	var names []string
	for g := range s.groups.All() {
		if g.Cluster == cluster {
			names = append(names, g.Name)
		}
	}
	return names
}

// Registered returns the registration of a broker, or nil.
func (s *State) Registered(cluster, broker, addr string) *RegisteredBroker {
	return s.RegisteredByKey(Key(cluster, broker, addr))
}

// RegisteredByKey returns the registration for a key that [Key] made, or nil.
func (s *State) RegisteredByKey(key string) *RegisteredBroker {
	l, _ := s.registered.Get(key)
	return l
}

// RegisteredBrokers returns the registrations of all addresses, sorted by key.
func (s *State) RegisteredBrokers() iter.Seq2[string, *RegisteredBroker] { return s.registered.Pairs() }

// RegisteredAt is like [State.RegisteredBrokers] for one address. If a broker name is given, it considers only that group.
func (s *State) RegisteredAt(addr, broker string) iter.Seq2[string, *RegisteredBroker] {
	return func(yield func(string, *RegisteredBroker) bool) {
		for key, l := range s.registered.Pairs() {
			isMatch := l.Addr == addr && (broker == "" || broker == l.Broker)
			if isMatch && !yield(key, l) {
				return
			}
		}
	}
}

// RegisteredIn returns the registration of an address in a broker group, or nil.
func (s *State) RegisteredIn(g *BrokerGroup, addr string) *RegisteredBroker {
	at := slices.IndexFunc(g.Addrs, func(a protocol.BrokerAddr) bool { return a.Addr == addr })
	if at < 0 {
		return nil
	}
	return s.Registered(g.clusters[at], g.Name, addr)
}

// RegisteredBrokersOf returns the registrations of a broker group, sorted by broker id. The caller must have got the group from the
// same State, because another State can contain other members.
func (s *State) RegisteredBrokersOf(g *BrokerGroup) iter.Seq[*RegisteredBroker] {
	return func(yield func(*RegisteredBroker) bool) {
		for i, a := range g.Addrs {
			if !yield(s.Registered(g.clusters[i], g.Name, a.Addr)) {
				return
			}
		}
	}
}

// MasterOf returns the registration of the broker that is registered as master of a broker name, or nil.
func (s *State) MasterOf(cluster, broker string) *RegisteredBroker {
	g := s.BrokerGroup(broker)
	if g == nil {
		return nil
	}
	addr, _ := g.Addr(masterID)
	return s.Registered(cluster, broker, addr)
}

// Master returns the address and the HA address of the master that a slave copies. ok is false if the broker is a
// master itself, or if its group has no master in the same cluster.
func (s *State) Master(cluster, broker, slave string, id int64) (addr, haAddr string, ok bool) {
	g := s.BrokerGroup(broker)
	if id == masterID || g == nil {
		return "", "", false
	}
	addr, ok = g.Addr(masterID)
	if record := s.elected(broker); record != nil && !s.hasOwnMaster(g) {
		// Return the elected master even if it has not registered as master yet. A slave asks for its master right
		// after an election, and then only 30 s later. Without a response, it would copy no messages until then.
		// The old master of a switchover gets no address before the election, because it would cut its log to that of the other.
		addr, ok = record.MasterAddr(), record.MasterAddr() != slave
	}
	l := s.Registered(cluster, broker, addr)
	if !ok || l == nil {
		return "", "", false
	}
	return addr, l.HAServerAddr, true
}

// KV returns one KV value.
func (s *State) KV(namespace, key string) (string, bool) {
	ns := s.Namespace(namespace)
	if ns == nil {
		return "", false
	}
	return ns.Get(key)
}

// Namespace returns the KV table of a namespace, or nil. A namespace stays when its last key is
// deleted.
func (s *State) Namespace(name string) *Namespace {
	ns, _ := s.kv.Get(name)
	return ns
}

// Namespaces returns all KV namespaces, sorted by name.
func (s *State) Namespaces() iter.Seq[*Namespace] { return s.kv.All() }

// Settings returns the settings that all peers share.
func (s *State) Settings() ClusterSettings { return s.settings }

// History returns the history of changes.
func (s *State) History() eventlog.Log { return s.history }

// Counts are the sizes of the tables.
type Counts struct {
	Topics       int // number of topics with at least one queue
	QueueEntries int // number of queue entries: a topic has one for each broker name with queues
	Brokers      int // number of broker names
	Addresses    int // number of registered broker addresses
	Namespaces   int
}

// Counts returns the sizes of the tables. It is fast, because each command updates the totals.
func (s *State) Counts() Counts {
	return Counts{
		Topics:       s.routed,
		QueueEntries: s.queues,
		Brokers:      s.groups.Len(),
		Addresses:    s.registered.Len(),
		Namespaces:   s.kv.Len(),
	}
}

// TableRevision identifies a version of a table. Two versions are equal (==) if no command wrote to the table in between.
type TableRevision = table.Revision

// TopicsRevision returns the version of the topic table, which changes with every change of a
// topic.
func (s *State) TopicsRevision() TableRevision { return s.topics.Revision() }

// GroupsRevision returns the version of the table of broker groups, which changes with every
// change of a group.
func (s *State) GroupsRevision() TableRevision { return s.groups.Revision() }

// RegisteredRevision returns the version of the table of registrations. Every registration in the Raft log changes this
// version, even if the broker only repeats an earlier registration, because the table contains the log index of the
// latest one.
func (s *State) RegisteredRevision() TableRevision { return s.registered.Revision() }

// LostRevision returns the version of the lists of lost topics.
func (s *State) LostRevision() TableRevision { return s.lost.Revision() }

// MastersRevision returns the version of the table of master records.
func (s *State) MastersRevision() TableRevision { return s.masterRecords.Revision() }

// NamespaceRevision returns the version of one KV namespace, which is zero if it does not exist.
func (s *State) NamespaceRevision(name string) (r TableRevision) {
	if ns := s.Namespace(name); ns != nil {
		r = ns.values.Revision()
	}
	return r
}

// FiltersRevision returns a version that changes when the filter servers of any broker change, or the declarations of a
// registered one. Routes contain both, but the broker groups do not.
func (s *State) FiltersRevision() TableRevision { return s.filters }

// Restored returns a version that changes when a Restore command replaces the tables. A caller can compare two results
// to find out whether a backup was restored in between. Snapshots do not contain this version.
func (s *State) Restored() TableRevision { return s.restored }

// KVVersion returns the version of the KV table, which changes with every change of a KV entry.
func (s *State) KVVersion() TableRevision { return s.kv.Revision() }
