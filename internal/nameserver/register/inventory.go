package register

import (
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/table"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// The Apache NameServer forgets all topics when it restarts. Ours are stored, so a peer takes an inventory instead: it
// ticks off a group's stored topics until a broker has sent a complete cycle. It does so once after it starts or a
// backup is restored, when a slave becomes master, and with deleteTopicWithBrokerRegistration after each change of the
// table or the stored topics. drop.go acts on the result.

// inventory compares the stored topics of a group with the registrations of one of its brokers.
type inventory struct {
	stream registrationStream
	cycle  tableCycle
	unseen table.NameSet // stored topics that the running cycle has not listed yet; empty if none is running

	hasResult bool
	missing   table.NameSet // topics that the last complete cycle lacked, and that have not been registered since

	isStale  bool                     // the table or the role may have changed since the last cycle began
	role     int64                    // broker ID in the last registration
	version  protocol.DataVersion     // in the last registration
	cacheKey fsm.RegistrationCacheKey // the stored group when the last cycle began

	promotion promotion

	tables map[*remoting.Conn]sentTable // for open connections
}

// sentTable is the last topic table that a broker has sent on one connection.
type sentTable struct {
	version     *protocol.DataVersion // nil if there is none
	isRequested bool                  // this peer has asked for another one
}

func (v *inventory) isRunning() bool { return v.unseen.Len() > 0 }

// add ticks off a decoded registration. Only those in the stream advance the cycle.
func (v *inventory) add(reg *fsm.Registration, isInStream bool) {
	if !v.isRunning() && v.missing.Len() == 0 {
		return
	}
	v.tickOff(removalsOf(reg))
	if v.isRunning() && isInStream && v.cycle.add(reg.Topics) {
		v.missing, v.unseen, v.hasResult = without(v.unseen, protocol.IsUnlistedTopic), nil, true
	}
}

func (v *inventory) tickOff(names []table.NameChange) {
	wasRunning := v.isRunning()
	v.unseen, v.missing = v.unseen.With(names), v.missing.With(names)
	v.promotion.lacked = v.promotion.lacked.With(names)
	v.hasResult = v.hasResult || wasRunning && !v.isRunning()
}

// describes reports whether the result is up to date for a registered broker. v may be nil.
func (v *inventory) describes(l *fsm.RegisteredBroker) bool { return v.follows(l) && v.hasResult }

// follows reports whether this peer has seen all recent registrations of a registered broker. v may be nil.
func (v *inventory) follows(l *fsm.RegisteredBroker) bool {
	return v != nil && v.stream.isActive() && !v.stream.hasGap() && v.stream.version == l.DataVersion
}

// groupInventory has the inventories of one broker group.
type groupInventory struct {
	name      string
	byBroker  map[string]*inventory // see fsm.Key
	isChecked bool                  // this peer has acted on an inventory of the master
	leftovers table.NameSet         // topics that stay readable because a slave may still have them
}

// isDue reports whether a broker's next registration must begin a cycle. A running one finishes first, or a broker whose
// table keeps changing would never complete any.
func (g *groupInventory) isDue(v *inventory, state *fsm.State) bool {
	deletes := state.Settings().DeleteTopicWithBrokerRegistration
	isNeeded := !g.isChecked || g.leftovers.Len() > 0 || v.promotion.isPending || deletes
	mayHaveForeignTopics := deletes && v.role == 0 && v.cacheKey != g.cacheKeyIn(state) // from another member or a tool
	return isNeeded && (v.isStale || mayHaveForeignTopics) && !v.isRunning()
}

// cacheKeyIn changes whenever the group's stored topics do. It names no address, so data versions do not affect it.
func (g *groupInventory) cacheKeyIn(state *fsm.State) fsm.RegistrationCacheKey {
	return state.RegistrationCacheKey("", g.name, "")
}

// inventories holds the inventories of the brokers that register with this peer.
type inventories struct {
	state func() *fsm.State // the replicated tables

	mu       sync.Mutex // guards the fields below, and everything in them
	byGroup  map[string]*groupInventory
	restored fsm.TableRevision // State.Restored of the tables that byGroup describes
}

// resetIfRestoredLocked starts over after a restore, because a backup may have topics that the brokers no longer have.
func (in *inventories) resetIfRestoredLocked(state *fsm.State) {
	if in.restored != state.Restored() {
		in.restored = state.Restored()
		clear(in.byGroup)
	}
}

func (in *inventories) getLocked(key string) (*groupInventory, *inventory) {
	in.resetIfRestoredLocked(in.state())
	name, _ := fsm.SplitKey(key)
	g := in.byGroup[name]
	if g == nil {
		g = &groupInventory{name: name, byBroker: make(map[string]*inventory)}
		in.byGroup[name] = g
	}
	if g.byBroker[key] == nil {
		g.byBroker[key] = &inventory{isStale: true, tables: make(map[*remoting.Conn]sentTable)}
	}
	return g, g.byBroker[key]
}

// arrived must be called when a registration is read, even if it is then refused, because that leaves a gap.
func (in *inventories) arrived(key string, c *remoting.Conn, opaque int32) {
	in.mu.Lock()
	defer in.mu.Unlock()
	_, v := in.getLocked(key)
	if !v.stream.arrived(c, opaque) {
		return
	}
	v.cycle = tableCycle{}
	if v.missing.Len() > 0 { // the broker may have registered them in the gap
		v.missing, v.hasResult, v.isStale = nil, false, true
	}
	if v.promotion.lacked.Len() > 0 {
		v.promotion.lacked, v.promotion.isPending, v.isStale = nil, true, true
	}
}

// needsTopics reports whether a registration must be decoded, even if it is known to change nothing.
func (in *inventories) needsTopics(r *registration) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	g, v := in.getLocked(r.who.key())
	return v.tables[r.from].isRequested || v.isRunning() || g.isDue(v, in.state())
}

// accepted must be called when a registration has been accepted.
func (in *inventories) accepted(r *registration, isJournaled bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	g, v := in.getLocked(r.who.key())
	isInStream := v.stream.accepted(r)
	hasNewVersion := r.version != v.version && r.skipped == (fsm.SkippedVersion{})
	v.isStale = v.isStale || r.isFirstSight || hasNewVersion
	if r.who.id != v.role { // a slave copies topics without registering them, so it may have more than it has listed
		v.unseen, v.missing, v.hasResult, v.isStale = nil, nil, false, true
		v.promotion.lacked, v.promotion.isPending = nil, r.who.id == 0
	}
	v.role, v.version = r.who.id, r.version
	if r.reg == nil {
		v.cycle = tableCycle{} // one may have begun on another connection since needsTopics
		return
	}
	if state := in.state(); g.isDue(v, state) {
		v.unseen, v.cycle, v.isStale = state.TopicNamesAt(r.who.broker), tableCycle{}, false
		v.cacheKey = g.cacheKeyIn(state)
		v.hasResult = v.hasResult || !v.isRunning()
	}
	v.add(r.reg, isInStream)
	v.compareNewMaster(v.promotion.observe(r.reg.Topics))
	if !isJournaled && markerIn(r.reg.Topics) != "" {
		v.tables[r.from] = sentTable{version: new(r.version)}
	}
}

// requestsTable reports whether a broker that asks about its data version must send its table. The stored version does
// not tell, because an incremental registration carries the version of the whole table. Brokers that ask never split it.
func (in *inventories) requestsTable(key string, c *remoting.Conn, queried protocol.DataVersion) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	g, v := in.getLocked(key)
	sent := v.tables[c]
	hasTable := sent.version != nil && *sent.version == queried
	if !hasTable || v.isRunning() || g.isDue(v, in.state()) {
		sent.isRequested = true
		v.tables[c] = sent
		return true
	}
	if v.stream.conn == c {
		v.stream.last = time.Now()
	}
	return false
}

// created must be called when a broker group registers a single topic with request 217, which names no address.
func (in *inventories) created(group, topic string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if g := in.byGroup[group]; g != nil {
		for _, v := range g.byBroker {
			v.tickOff([]table.NameChange{{Name: topic}})
		}
		g.leftovers = g.leftovers.With([]table.NameChange{{Name: topic}})
	}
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

// without returns the names that do not match.
func without(names table.NameSet, matches func(string) bool) table.NameSet {
	var removed []table.NameChange
	for name := range names.All() {
		if matches(name) {
			removed = append(removed, table.NameChange{Name: name})
		}
	}
	return names.With(removed)
}
