package register

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/table"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/util/wait"
	"namesrv/remoting"
)

const (
	dropInterval = time.Second // time between two looks at the inventories
	maxDropped   = 2000        // topics in one log entry, each of up to 1 KiB
)

// TopicCreated must be called when a broker group registers a single topic with request 217.
func (h *Handlers) TopicCreated(broker, topic string) { h.inventories.created(broker, topic) }

// DropMissingTopics removes the routes of topics that their brokers no longer have, until ctx ends. See inventory.go.
func (h *Handlers) DropMissingTopics(ctx context.Context) {
	for wait.Tick(ctx, dropInterval) {
		var dropping sync.WaitGroup
		for _, d := range h.inventories.review() {
			if !h.Raft.IsIsolated() {
				dropping.Go(func() { h.drop(ctx, d) }) // in a queue, a result would become stale
			}
		}
		dropping.Wait()
	}
}

// drop proposes a removal. The next tick takes the topics that are left, or tries again after a failure.
func (h *Handlers) drop(ctx context.Context, d fsm.TopicDrop) {
	ctx, cancel := context.WithTimeout(ctx, reply.RegistrationLimit)
	defer cancel()
	res, err := h.Change(ctx, fsm.DropTopics(d), nil)
	hasChanged := err == nil && res.Changed
	h.inventories.dropped(d, hasChanged)
	master := h.State().RegisteredByKey(d.Key)
	if !hasChanged || master == nil || d.Reason == fsm.SlavesLack {
		return
	}
	what := "a master no longer has some of its topics, so they are no longer routed to it"
	if d.Reason == fsm.NewMasterLacks {
		what = "a broker became master without some of its group's topics"
	}
	h.log.Warn(what, append(liveness.BrokerFields(master), "topics", len(d.Topics), "index", h.Raft.Applied())...)
}

// review returns the drops that the inventories justify. It also forgets brokers and connections that are gone.
func (in *inventories) review() (drops []fsm.TopicDrop) {
	in.mu.Lock()
	defer in.mu.Unlock()
	state := in.state()
	in.resetIfRestoredLocked(state)
	for name, g := range in.byGroup {
		g.forgetGone(state)
		group := state.BrokerGroup(name)
		if group == nil {
			if len(g.byBroker) == 0 {
				delete(in.byGroup, name)
			}
			continue
		}
		if d := g.nextDrop(group, state); len(d.Topics) > 0 {
			d.Topics = d.Topics[:min(len(d.Topics), maxDropped)]
			drops = append(drops, d)
		}
	}
	return drops
}

// nextDrop returns the drop that is due for a group. It has no topics if there is none.
func (g *groupInventory) nextDrop(group *fsm.BrokerGroup, state *fsm.State) fsm.TopicDrop {
	if group.HasMasterAndCandidate() { // a topic that one of them lacks may be in use at the other
		return fsm.TopicDrop{}
	}
	first := state.RegisteredIn(group, group.Addrs[0].Addr) // the master, if there is one
	d := fsm.TopicDrop{Key: keyOf(first), Version: first.DataVersion}
	if lost := g.byBroker[d.Key].lostByPromotion(first, state); len(lost) > 0 {
		d.Reason, d.Topics = fsm.NewMasterLacks, lost
		return d
	}
	if first.ID != 0 {
		d.Reason = fsm.ActingMasterLacks
	}
	if d.Topics = g.missingAt(first, state); len(d.Topics) == 0 && first.ID == 0 {
		d.Reason, d.Topics = fsm.SlavesLack, g.missingAtSlaves(group, state)
	}
	return d
}

// dropped must be called right after a drop, so that a topic that is recreated at once is not dropped again.
func (in *inventories) dropped(d fsm.TopicDrop, hasChanged bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	name, _ := fsm.SplitKey(d.Key)
	switch g, v := in.getLocked(d.Key); {
	case d.Reason == fsm.NewMasterLacks && hasChanged:
		isDone := func(topic string) bool { _, found := slices.BinarySearch(d.Topics, topic); return found }
		v.promotion.lacked = without(v.promotion.lacked, isDone)
	case d.Reason == fsm.MasterLacks, d.Reason == fsm.ActingMasterLacks:
		g.settle(v, name, in.state())
	}
}

func (g *groupInventory) forgetGone(state *fsm.State) {
	for key, v := range g.byBroker {
		maps.DeleteFunc(v.tables, func(c *remoting.Conn, _ sentTable) bool { return !c.IsOpen() })
		if state.RegisteredByKey(key) == nil && time.Since(v.stream.last) > reply.RegistrationLimit {
			delete(g.byBroker, key)
		}
	}
}

// missingAt returns the topics to drop because the group's first broker lacks them.
func (g *groupInventory) missingAt(first *fsm.RegisteredBroker, state *fsm.State) []string {
	isMaster := first.ID == 0
	decides := isMaster && !g.isChecked
	if state.Settings().DeleteTopicWithBrokerRegistration {
		decides = isMaster || state.BrokerGroup(first.Broker).Acting
	}
	v := g.byBroker[keyOf(first)]
	if !decides || !v.describes(first) {
		return nil
	}
	g.settle(v, first.Broker, state)
	g.isChecked = v.missing.Len() == 0
	return slices.Collect(v.missing.All())
}

// settle takes the topics that have been dropped out of the master's result, so that one cycle drops a topic only once.
func (g *groupInventory) settle(master *inventory, group string, state *fsm.State) {
	var dropped []table.NameChange
	for name := range master.missing.All() {
		if !state.NeedsDrop(group, name) {
			dropped = append(dropped, table.NameChange{Name: name, Add: true})
		}
	}
	g.leftovers = g.leftovers.With(dropped)
	master.missing = without(master.missing, func(name string) bool { return !state.NeedsDrop(group, name) })
}

// missingAtSlaves returns the leftovers that no slave registers. A slave that registers only with other peers keeps all.
func (g *groupInventory) missingAtSlaves(group *fsm.BrokerGroup, state *fsm.State) (topics []string) {
	stored := state.TopicNamesAt(group.Name)
	g.leftovers = without(g.leftovers, func(name string) bool { return !stored.Has(name) })
	for name := range g.leftovers.All() {
		if !state.IsLeftToSlaves(group.Name, name) {
			// It was recreated, or an administrator has made all topics writable. Only a new inventory can tell which.
			*g = groupInventory{name: g.name, byBroker: make(map[string]*inventory)}
			return nil
		}
		topics = append(topics, name)
	}
	for slave := range state.RegisteredBrokersOf(group) {
		if slave.ID == 0 {
			continue
		}
		v := g.byBroker[keyOf(slave)]
		if !v.describes(slave) {
			return nil
		}
		topics = slices.DeleteFunc(topics, func(name string) bool { return !v.missing.Has(name) })
	}
	return topics
}
