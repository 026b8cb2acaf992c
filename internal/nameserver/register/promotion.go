package register

import (
	"slices"

	"namesrv/fsm"
	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// A slave copies new topics from its master only every ten seconds, so it can become master without some. A peer that
// sees the role change takes an inventory, and records the missing topics as lost. Their routes stay, as with the
// Apache NameServer.

// promotion is the part of an inventory that compares a new master with its predecessor.
type promotion struct {
	isPending bool          // the broker has become master, and has not shown its whole table since
	lacked    table.NameSet // topics that the table lacked, and that have yet to be recorded as lost

	sample     string // a topic from the broker's first table or part
	single     string // the topic of the latest registration, if it had only one: an update, or a last part
	sendsParts bool   // a later table lacked one of the two
}

// observe reports whether a registration is probably a whole table, because the broker has never sent parts. That saves
// waiting for a second one. It is too weak a proof for dropping routes, but a lost topic is found again when it arrives.
func (p *promotion) observe(topics []protocol.TopicConfig) (isWhole bool) {
	if len(topics) == 1 {
		p.single = topics[0].Name
	}
	switch {
	case len(topics) < 2:
		return false
	case p.sample == "":
		if p.sample = markerIn(topics); p.sample == "" {
			p.sample = topics[0].Name
		}
		return false
	}
	lacksSingle := p.single != "" && !hasTopic(topics, p.single)
	p.sendsParts, p.single = p.sendsParts || lacksSingle || !hasTopic(topics, p.sample), ""
	return !p.sendsParts
}

// compareNewMaster must be called after the inventory has ticked off a registration.
func (v *inventory) compareNewMaster(isWhole bool) {
	if !v.promotion.isPending || v.isRunning() && !isWhole {
		return
	}
	lacked := v.missing
	if v.isRunning() {
		lacked = without(v.unseen, protocol.IsUnlistedTopic)
	}
	v.promotion.isPending, v.promotion.lacked = false, lacked
}

// lostByPromotion returns the topics to record as lost because a broker has become master without them. v may be nil.
func (v *inventory) lostByPromotion(master *fsm.RegisteredBroker, state *fsm.State) []string {
	if master.ID != 0 || !v.follows(master) {
		return nil
	}
	isKept := func(topic string) bool { return !state.CanLose(master.Broker, topic) }
	v.promotion.lacked = without(v.promotion.lacked, isKept)
	return slices.Collect(v.promotion.lacked.All())
}
