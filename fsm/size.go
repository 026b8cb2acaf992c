package fsm

import (
	"errors"
	"fmt"

	"namesrv/remoting/protocol"
)

// Estimated memory of each kind of table entry in bytes. Texts are counted separately. An estimate includes the Go
// value, its node in the tree and the overhead of the allocator. TestSizeCoversMemory compares the estimates with the
// heap.
//
// The estimates decide which commands [ClusterSettings.MaxTableBytes] refuses. Peers with different
// estimates would get different tables. A change here therefore needs a new [Level].
const (
	topicBytes      = 128
	queueBytes      = 72                                // memory of a queue entry, counted for each topic although topics share queue entries
	mappingBytes    = 272                               // memory of a static mapping, including the broker name although mappings can share it
	idPairBytes     = 32                                // a pair takes 8 bytes, but writing or reading a snapshot makes two more copies of all pairs of a topic
	groupBytes      = 376 + 56*maxShared + prepaidNames // includes the shared queue entries, which stay when their topics are deleted
	memberBytes     = 40
	registeredBytes = 256 + 1024 // includes the session and the deadline that a peer has for each registration
	filterBytes     = 24
	namespaceBytes  = 192
	nameBytes       = 24
	valueBytes      = 80
)

func sizeOfTopic(name string, t *Topic) int {
	n := topicBytes + len(name) + queueBytes*len(t.Queues)
	for _, m := range t.Mappings {
		n += sizeOfMapping(m)
	}
	return n
}

func sizeOfMapping(m *protocol.QueueMapping) int {
	return mappingBytes + len(m.Topic) + len(m.Scope) + len(m.BrokerName) + idPairBytes*len(m.CurrIDs)
}

func sizeOfGroup(name string, g *BrokerGroup) int {
	n := groupBytes + len(name) + len(g.Cluster) + len(g.Zone)
	for _, a := range g.Addrs {
		n += memberBytes + len(a.Addr)
	}
	return n
}

// keyCopies is how often a peer can have the key of a registration in memory: in two tables, in the session, in the
// deadline, and in the last check for problems.
const keyCopies = 5

func sizeOfRegistered(key string, l *RegisteredBroker) int {
	n := registeredBytes + keyCopies*len(key) + len(l.Cluster) + len(l.Addr) + len(l.HAServerAddr) + len(l.Host) + len(l.Declared)
	for _, f := range l.Filters {
		n += filterBytes + len(f)
	}
	return n
}

func sizeOfNamespace(name string, ns *Namespace) int {
	return namespaceBytes + len(name) + int(ns.values.Bytes())
}

func sizeOfValue(key, value string) int { return valueBytes + len(key) + len(value) }

// sizeOfIndex counts the topic names that a snapshot repeats for a broker. Each of them has its own memory after a
// restart. sizeOfTopic already counts the list of all topics of the broker.
func sizeOfIndex(_ string, of brokerIndex) int {
	return max(0, of.undeclared.Bytes(nameBytes)+of.foreign.Bytes(nameBytes)-prepaidNames)
}

// prepaidNames is the memory for repeated topic names that the size of each broker group includes, in bytes. A topic that
// a broker has deleted is first added to such a list of names. This must also work if the tables are full.
const prepaidNames = 1 << 10

// Bytes estimates the memory that the tables take. All peers that have applied the same
// commands get the same result, also after a restart from a snapshot.
func (s *State) Bytes() int64 {
	return s.topics.Bytes() + s.groups.Bytes() + s.registered.Bytes() + s.kv.Bytes() + s.index.Bytes()
}

// bytes estimates the memory of the tables, including the changes that the present command has made so far.
func (d *draft) bytes() int64 {
	return d.topics.Bytes() + d.groups.Bytes() + d.registered.Bytes() + d.kv.Bytes() + d.index.Bytes()
}

// enforceSize refuses the command c if it would make the tables larger than the limit. The other arguments are the
// state and the result after the command. Commands that do not increase the size always work, such as renewed
// registrations and deletions. The first command of a cluster also works, because it sets the limit.
func (s *State) enforceSize(c command, next *State, r Result) (*State, Result) {
	size, limit := next.Bytes(), s.settings.MaxTableBytes-s.settings.MaxTableBytes/10
	if size <= limit || size <= s.Bytes() && !s.addsUncounted(c, next) || !s.initialized && next.initialized {
		return next, r
	}
	if s.canUseReserve(c, next) {
		limit = s.settings.MaxTableBytes
	}
	if size > limit {
		return s, Result{Code: protocol.SystemError, Remark: remarkFull(size, limit)}
	}
	return next, r
}

// canUseReserve reports whether a command may use the last tenth of [ClusterSettings.MaxTableBytes]. KV entries may not, so that
// a program that fills the tables by mistake does not keep brokers from registering. The parameter next is the state
// after the command.
func (s *State) canUseReserve(c command, next *State) bool {
	switch c := c.(type) {
	case putKVCommand:
		return c.Namespace == DrainNamespace // only administrators can write to this namespace
	case registerTopicCommand, kvBatchCommand:
		return false
	case registerCommand:
		return c.r.rules().ignoresHost || s.isOfSmallHost(c, next)
	}
	return true
}

func remarkFull(size, limit int64) string {
	return fmt.Sprintf("the name server is full: topics, brokers and KV would take %d bytes of memory and may take %d; "+
		"delete some, or raise maxTableBytes with: namesrv config set", size, limit)
}

// topicLimit returns how many topics the tables may contain for one broker name. The limit is twice that of a single
// registration, because topics that a broker has deleted usually stay in the tables.
func (s *State) topicLimit() int64 { return 2 * s.settings.MaxTopicsPerRegistration }

// addsTooManyTopics reports whether this command adds topics to a broker name that then has more than limit topics. The
// limit is necessary because the removal of a broker and a change of its permissions modify all its topics, and delay
// all later commands.
func (d *draft) addsTooManyTopics(broker string, limit int64) bool {
	added := 0
	for _, c := range d.moved[broker] {
		if c.Add {
			added++
		} else {
			added--
		}
	}
	of, _ := d.index.Get(broker)
	return added > 0 && int64(of.topics.Len()+added) > limit
}

func remarkTooManyInTotal(limit int64) string {
	return fmt.Sprintf("the broker would have more than %d topics, including those that it no longer registers; "+
		"remove some with: namesrv topic delete, or raise maxTopicsPerRegistration with: namesrv config set", limit)
}

// ErrRegistrationTooLarge says that the size of a registration before compression is above the limit.
var ErrRegistrationTooLarge = errors.New("registration too large")

// CheckSize returns an error if [Decode] would refuse the encoded registration because of its size. It is not enough to
// check the size of the broker's request: the body of the request can be compressed, and replacing invalid UTF-8 in
// names makes them up to three times as long.
func (r *Registration) CheckSize() error {
	if size := r.MaxEncoded(); size > maxInflated {
		return fmt.Errorf("%w: %d MiB of at most %d", ErrRegistrationTooLarge, size>>20, maxInflated>>20)
	}
	return nil
}

// Upper bounds for the encoded parts of a registration, in bytes. A text takes its own
// length and up to 6 bytes for field number and length. A number takes up to 11 bytes.
const (
	textSize    = 6
	fixedSize   = 200 // all fields of a registration that are not lists
	topicSize   = textSize + 2 + 4*5
	mappingSize = 4*textSize + 3*11
	idPairSize  = 2 * 5
)

// MaxEncoded returns an upper bound for the size of the encoded registration, in bytes.
func (r *Registration) MaxEncoded() int {
	size := fixedSize + len(r.Broker) + len(r.Addr) + len(r.Cluster) + len(r.HAServerAddr) + len(r.Zone) + len(r.Declared)
	for i := range r.Topics {
		size += topicSize + len(r.Topics[i].Name)
	}
	for i := range r.Mappings {
		m := &r.Mappings[i]
		size += mappingSize + len(m.Topic) + len(m.Scope) + len(m.BrokerName) + idPairSize*len(m.CurrIDs)
	}
	for _, f := range r.Filters {
		size += textSize + len(f)
	}
	return size
}
