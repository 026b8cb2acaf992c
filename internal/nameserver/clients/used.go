package clients

import (
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/peerpb"
)

// Hash identifies a topic in answers to other peers. It is shorter than the name, so that a response can contain many topics.
func Hash(topic string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(topic))
	return h.Sum64()
}

// slots is the number of elements of Tracker.forgotten.
const slots = 1 << 16

func slotOf(topic string) uint64 { return Hash(topic) % slots }

// Used answers a request of another peer. It returns the hashes of all topics whose routes clients have requested
// within a period. The result can also contain a few unused topics, because some topics share an element of
// Tracker.forgotten.
func (t *Tracker) Used(query *peerpb.ListUsed) *peerpb.UsedTopics {
	clients, _ := t.allClients()
	now, tables, used := t.now(), t.tables(), make(map[uint64]struct{})
	isRecent := func(at time.Duration) bool { return uint64((now - at).Milliseconds()) <= query.WithinMillis }
	for _, c := range clients {
		c.mu.Lock()
		for _, q := range c.all {
			if isRecent(q.at) && tables.Topic(q.topic) != nil {
				used[Hash(q.topic)] = struct{}{}
			}
		}
		c.mu.Unlock()
	}
	t.mu.Lock()
	forgotten := t.forgotten
	t.mu.Unlock()
	for topic := range tables.Topics() {
		if at := forgotten[slotOf(topic.Name)]; at > 0 && isRecent(at) {
			used[Hash(topic.Name)] = struct{}{}
		}
	}
	return &peerpb.UsedTopics{Topics: slices.Collect(maps.Keys(used)), WatchedMillis: uint64(now.Milliseconds())}
}

// isMissing reports whether a requested topic does not exist. It returns false for topics that producers and brokers
// request by themselves.
func isMissing(tables *fsm.State, topic string) bool {
	return tables.Topic(topic) == nil && topic != defaultTopic && !strings.HasPrefix(topic, "rmq_sys_")
}
