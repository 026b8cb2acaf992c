package register

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/table"
	"namesrv/nameserver/answer"
	"namesrv/nameserver/interval"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Apache's server forgets all topics when it restarts. Ours are stored, so after its start, a peer takes one inventory of each
// broker group: it ticks off the stored topics until it has seen the master's whole table. The rest is missing at the broker.
//
// No registration says whether it is whole, incremental, or one part of a split table. Two signs show that the whole table
// has arrived:
//
//   - A built-in topic has come round again. Nothing in between was skipped, because one connection keeps the order. If its
//     part has other topics than before, the broker may have reordered the table, so the topic must come round once more.
//   - A very small registration has all built-in topics, and no further part has followed. That ends the inventory after a
//     single round in the usual case of a broker with an empty store.

const (
	smallTable = 100             // topics; an eighth of the default splitRegistrationSize
	partGap    = 5 * time.Second // longest time between two parts, unless a peer hangs
	// inventoryLife is the time after the last registration in which an inventory counts. The broker may have created a
	// missing topic again, and have told only other peers.
	inventoryLife = interval.MaxWait
)

// builtInTopics are in the topic table of every broker, and in no incremental registration.
var builtInTopics = []string{"OFFSET_MOVED_EVENT", "SCHEDULE_TOPIC_XXXX", "SELF_TEST_TOPIC"}

// inventory compares the stored topics of a group with the registrations of its master.
type inventory struct {
	unseen table.NameSet // stored topics that no master has registered so far. Once it is empty, the inventory is over
	round  round

	isOutdated  bool // topics may have been deleted since it began, so another one must follow
	isRestarted bool // it may have begun at the last part of a split table, which can look like a whole one
}

// round is a gapless sequence of registrations over one connection.
type round struct {
	conn    *remoting.Conn
	master  string               // see fsm.Key
	version protocol.DataVersion // in the tables after the last registration
	last    time.Time            // when that arrived

	isPending  bool   // it has not been accepted yet
	aside      int    // registrations over the master's other connections that have not been accepted yet
	laps       int    // registrations with the first built-in topic
	lapPart    uint64 // hash of the topic names in the last of them
	isRepeated bool
	looksWhole bool
}

// isComplete reports whether the round has contained the whole table, and is recent.
func (r *round) isComplete() bool {
	age := time.Since(r.last)
	return !r.hasGap() && age < inventoryLife && (r.isRepeated || r.looksWhole && age > partGap)
}

// hasGap reports whether a registration was not accepted, for example because this peer was too busy.
func (r *round) hasGap() bool { return r.isPending || r.aside > 0 }

// endsWith reports whether a registration that has just arrived must begin a new round.
func (r *round) endsWith(c *remoting.Conn, master string) bool {
	switch {
	case r.conn == nil || r.master != master:
		return true
	case r.conn == c:
		return r.hasGap()
	}
	return !r.conn.IsOpen() || time.Since(r.last) > inventoryLife // a broker may use two connections at once
}

// inventories holds the inventory of each registered group.
type inventories struct {
	mu      sync.Mutex // guards the field below, and the inventories in it
	byGroup map[string]*inventory
}

// arrived must be called when a registration of a master is read.
func (in *inventories) arrived(c *remoting.Conn, master string, state *fsm.State) {
	in.mu.Lock()
	defer in.mu.Unlock()
	group, _ := fsm.SplitKey(master)
	v := in.byGroup[group]
	if v == nil {
		v = &inventory{unseen: state.TopicNamesAt(group), round: round{last: time.Now()}}
		in.byGroup[group] = v
	}
	if v.unseen.Len() == 0 && v.isOutdated {
		*v = inventory{unseen: state.TopicNamesAt(group), round: round{last: time.Now()}, isRestarted: true}
	}
	if v.unseen.Len() == 0 {
		return
	}
	if v.round.endsWith(c, master) {
		v.round = round{conn: c, master: master}
	}
	if v.round.conn == c {
		v.round.isPending, v.round.last = true, time.Now()
	} else {
		v.round.aside++
	}
}

// repeat asks for another inventory of a group. A running one finishes first, or a busy broker would never complete any.
func (in *inventories) repeat(group string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if v := in.byGroup[group]; v != nil {
		v.isOutdated = true
	}
}

// runningLocked returns the inventory of a master's group, or nil if it is over.
func (in *inventories) runningLocked(r *registration) *inventory {
	if v := in.byGroup[r.who.broker]; v != nil && r.who.id == 0 && v.unseen.Len() > 0 {
		return v
	}
	return nil
}

// needsTopics reports whether a registration must be decoded, even if it is known to change nothing.
func (in *inventories) needsTopics(r *registration) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	v := in.runningLocked(r)
	return v != nil && !v.round.isRepeated
}

// accepted must be called when a registration has been accepted.
func (in *inventories) accepted(r *registration) {
	in.mu.Lock()
	defer in.mu.Unlock()
	v := in.runningLocked(r)
	if v == nil {
		return
	}
	if r.reg != nil {
		v.tickOff(removalsOf(r.reg))
	}
	switch {
	case v.round.master != r.who.key():
	case v.round.conn != r.from:
		v.round.aside = max(0, v.round.aside-1) // it may have arrived before the round began
	default:
		v.round.add(r.reg)
		v.round.version = r.storedVersion()
		v.round.looksWhole = v.round.looksWhole && !v.isRestarted
	}
}

func (v *inventory) tickOff(names []table.NameChange) {
	if v.unseen = v.unseen.With(names); v.unseen.Len() == 0 {
		*v = inventory{isOutdated: v.isOutdated} // frees the connection
	}
}

func (r *round) add(next *fsm.Registration) {
	if r.isPending = false; next == nil {
		return
	}
	r.looksWhole = r.looksWhole || looksWhole(next.Topics)
	if !r.isRepeated && len(next.Topics) > 1 && hasTopic(next.Topics, builtInTopics[0]) {
		part := hashOfNames(next.Topics)
		r.laps++
		r.isRepeated, r.lapPart = r.laps == 2 && part == r.lapPart || r.laps > 2, part
	}
}

// hashOfNames ignores the order and the settings of the topics.
func hashOfNames(topics []protocol.TopicConfig) (sum uint64) {
	for _, t := range topics {
		sum += maphash.String(nameSeed, t.Name)
	}
	return sum
}

var nameSeed = maphash.MakeSeed()

func hasTopic(topics []protocol.TopicConfig, name string) bool {
	return slices.ContainsFunc(topics, func(t protocol.TopicConfig) bool { return t.Name == name })
}

func removalsOf(r *fsm.Registration) []table.NameChange {
	changes := make([]table.NameChange, 0, len(r.Topics)+len(r.Mappings))
	for _, t := range r.Topics {
		changes = append(changes, table.NameChange{Name: t.Name})
	}
	for _, m := range r.Mappings {
		changes = append(changes, table.NameChange{Name: m.Topic})
	}
	return changes
}

func looksWhole(topics []protocol.TopicConfig) bool {
	isMissing := func(name string) bool { return !hasTopic(topics, name) }
	return len(topics) < smallTable && !slices.ContainsFunc(builtInTopics, isMissing)
}

// created must be called when a broker group registers a single topic with request 217.
func (in *inventories) created(group, topic string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if v := in.byGroup[group]; v != nil && v.unseen.Has(topic) {
		v.tickOff([]table.NameChange{{Name: topic}})
	}
}

// shortfall is the result of a complete inventory.
type shortfall struct {
	master  string
	version protocol.DataVersion
	missing table.NameSet
}

// shortfalls returns the masters that lack stored topics. It also forgets the groups and topics that have left the tables.
func (in *inventories) shortfalls(state *fsm.State) (found []shortfall) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for group, v := range in.byGroup {
		if state.Broker(group) == nil && time.Since(v.round.last) > answer.RegistrationLimit {
			delete(in.byGroup, group)
			continue
		}
		if !v.round.isComplete() {
			continue
		}
		var gone []table.NameChange
		stored := state.TopicNamesAt(group)
		for name := range v.unseen.All() {
			if !stored.Has(name) {
				gone = append(gone, table.NameChange{Name: name})
			}
		}
		if v.tickOff(gone); v.unseen.Len() > 0 {
			found = append(found, shortfall{v.round.master, v.round.version, v.unseen})
		}
	}
	return found
}
