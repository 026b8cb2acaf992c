package fleet

import (
	"hash/maphash"
	"math/bits"
	"slices"
	"strings"

	"namesrv/fsm"
)

// Summary equals [Model.Topic] without the reasons. Use it to judge many topics, because its results are kept.
func (m *Model) Summary(t *fsm.Topic) Summary {
	s := m.outline(t).Summary
	if isIntended := s.Send.IsIntended || s.Read.IsIntended; isIntended && m.wasLostByAny(t.Name) {
		return m.Topic(t.Name).Summary
	}
	return s
}

// outline is a [Topic] without its parts. It may ignore the groups outside the route, which have no queues in it, but
// can turn an intent into a fault.
type outline struct {
	Summary
	failingSends, failingReads int // numbers of queues
	targets                    targetsHash
}

func newOutline(kind Kind, sum *totals, targets targetsHash) outline {
	return outline{sum.summary(kind), sum.send.failing(), sum.read.failing(), targets}
}

func outlineOf(t Topic) outline {
	var targets targetsHash
	for _, target := range t.Targets {
		targets = targets.followedBy(hashOf(target))
	}
	return newOutline(t.Kind, &t.totals, targets)
}

// targetsHash stands for a list of targets, which would take as much memory as the tables. It is 0 for an empty list.
type targetsHash uint64

var targetSeed = maphash.MakeSeed()

func hashOf(t Target) targetsHash { return targetsHash(maphash.Comparable(targetSeed, t)) }

func (h targetsHash) followedBy(next targetsHash) targetsHash {
	const rotation, oddFactor = 27, 0x9e3779b97f4a7c15
	return (targetsHash(bits.RotateLeft64(uint64(h), rotation)) ^ next) * oddFactor
}

// outlineKey contains what the outline of a topic depends on, apart from its groups and the settings. Topics with equal
// keys share an outline, which is the usual case in a cluster whose brokers all have the same topics.
type outlineKey struct {
	queues   **fsm.QueueEntry // identifies the list of queue entries, which never changes, by its first element
	lost     lossMask
	order    string
	hasOrder bool
}

// outline judges a topic, unless its result is kept.
func (m *Model) outline(t *fsm.Topic) outline {
	if len(t.Mappings) > 0 || len(t.Queues) == 0 { // their results depend on groups outside the route
		return outlineOf(Judge(m.Route(t.Name)))
	}
	key := outlineKey{queues: &t.Queues[0], lost: m.lossMasks()[t.Name]}
	key.order, key.hasOrder = m.state.EnabledOrder(t.Name)

	m.mu.Lock()
	defer m.mu.Unlock()
	o, isKept := m.outlines[key]
	if isKept {
		return o
	}
	if o, isKept = m.earlierOutline(t, key); !isKept {
		o = m.judgeOutline(t, key)
	}
	m.outlines[key] = o
	return o
}

func (r *results) earlierOutline(t *fsm.Topic, key outlineKey) (o outline, isKept bool) {
	isCheaperToJudge := len(r.changed) > len(t.Queues)
	if r.earlier == nil || isCheaperToJudge {
		return o, false
	}
	r.earlier.mu.Lock()
	o, isKept = r.earlier.outlines[key]
	r.earlier.mu.Unlock()
	isUsed := func(broker string) bool { return t.Queue(broker) != nil || strings.Contains(key.order, broker) }
	return o, isKept && !slices.ContainsFunc(r.changed, isUsed)
}

// judgeOutline adds up the parts of a plain topic. A group's part does not depend on the other groups, so each queue
// entry, which many topics share, is judged only once.
func (m *Model) judgeOutline(t *fsm.Topic, key outlineKey) outline {
	if key.hasOrder {
		return outlineOf(m.judgeListed(t, key.lost))
	}
	var sum totals
	var targets targetsHash
	for i, q := range t.Queues {
		e := m.entry(q, key.lost.has(i))
		if sum.add(&e.totals); e.totals.send.used > 0 {
			targets = targets.followedBy(e.target)
		}
	}
	return newOutline(Plain, &sum, targets)
}

// judgeListed judges the groups in a topic's route. It must be called with mu locked, and its result is valid until
// the next call.
func (m *Model) judgeListed(t *fsm.Topic, lost lossMask) Topic {
	r := m.listedRoute(t, m.hosts)
	for i := range r.Hosts {
		if lost.has(i) {
			r.Hosts[i].Fault = Lost
		}
	}
	m.hosts = r.Hosts
	return m.judgement.judge(r)
}

// judgedEntry is the part of a queue entry in a plain topic.
type judgedEntry struct {
	totals totals
	target targetsHash
}

// entry must be called with mu locked.
func (m *Model) entry(q *fsm.QueueEntry, isLost bool) *judgedEntry {
	known := m.entries
	if isLost {
		known = m.lostEntries
	}
	e := known[q]
	if e == nil {
		h := m.hostOf(q)
		if isLost {
			h.Fault = Lost
		}
		sum := Judge(Route{Hosts: []Host{h}}).totals
		e = &judgedEntry{sum, hashOf(Target{q.Broker, sum.send.used})}
		known[q] = e
	}
	return e
}
