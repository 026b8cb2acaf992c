package fleet

import (
	"slices"

	"namesrv/fsm"
)

// Summarizer returns a function that equals [Model.Topic] without the reasons, for judging many topics. The function is
// not safe for concurrent use.
func (m *Model) Summarizer() func(*fsm.Topic) Summary {
	type route struct {
		queueList
		order    string
		hasOrder bool
	}
	o, shared := m.newOutliner(), make(map[route]Summary)
	// ofListed may ignore the groups outside the route, which can only turn an intent into a fault.
	ofListed := func(t *fsm.Topic) Summary {
		isListed := func(broker string) bool { return t.Queue(broker) != nil }
		if len(t.Mappings) > 0 || len(t.Queues) == 0 || slices.ContainsFunc(o.lostOn[t.Name], isListed) {
			return o.outline(t).Summary
		}
		key := route{queueList: queueList{&t.Queues[0], len(t.Queues)}}
		key.order, key.hasOrder = m.state.EnabledOrder(t.Name)
		s, isKnown := shared[key]
		switch {
		case isKnown:
			return s
		case key.hasOrder:
			s = Judge(m.listedRoute(t)).Summary
		default:
			s = o.outline(t).Summary
		}
		shared[key] = s
		return s
	}
	return func(t *fsm.Topic) Summary {
		s := ofListed(t)
		if isIntended := s.Send.IsIntended || s.Read.IsIntended; isIntended && m.wasLostByAny(t.Name) {
			return m.Topic(t.Name).Summary
		}
		return s
	}
}

func (m *Model) wasLostByAny(topic string) bool {
	return slices.ContainsFunc(m.losers, func(broker string) bool { return m.lostTopic(broker, topic) != nil })
}

// outline is a [Topic] without its parts. That of a plain topic ignores the groups outside its route, which have no
// queues in it, but can turn an intent into a fault.
type outline struct {
	Summary
	targets                    []Target
	failingSends, failingReads int // numbers of queues
}

func (o *outline) countFailures(p *Part) {
	o.failingSends += p.Send.Used - p.Send.Working
	o.failingReads += p.Read.Used - p.Read.Working
}

// outliner judges many topics of a large fleet. A group's part of a plain topic does not depend on the other groups, so
// each queue entry, which many topics share, is judged only once. A summary then depends only on the classes of parts
// that occur, and is that of a route with one example of each.
type outliner struct {
	model     *Model
	lostOn    map[string][]string // by topic, the registered groups that may have lost it, sorted
	entries   map[entryKey]*judgedEntry
	recent    []*judgedEntry // by position in the last topic, because a group often has the same one in the next
	classes   []partClass
	summaries map[classSet]Summary
	targets   []Target // reused for each topic
}

type entryKey struct {
	queues *fsm.QueueEntry
	isLost bool
}

type judgedEntry struct {
	entryKey
	host  Host
	part  Part
	class int // index into outliner.classes
}

// partClass is a part without its broker, and with at most one working and one failing queue in each share.
type partClass struct{ send, read Share }

func classOf(s Share) Share {
	working := min(s.Working, 1)
	return Share{Used: working + min(s.Used-s.Working, 1), Working: working, Reason: s.Reason}
}

// classSet has a byte for each of outliner.classes: 1 if it occurs.
type classSet string

// queueList identifies the queue entries of a topic. The tables share equal lists.
type queueList struct {
	first  **fsm.QueueEntry
	length int
}

func (m *Model) newOutliner() *outliner {
	o := &outliner{
		model: m, lostOn: make(map[string][]string),
		entries: make(map[entryKey]*judgedEntry), summaries: make(map[classSet]Summary),
	}
	for _, broker := range m.losers {
		if _, isRegistered := m.groups[broker]; isRegistered {
			for _, t := range m.state.Lost(broker) {
				o.lostOn[t.Name] = append(o.lostOn[t.Name], broker)
			}
		}
	}
	return o
}

func (o *outliner) isPlain(t *fsm.Topic) bool {
	_, hasOrder := o.model.state.EnabledOrder(t.Name)
	return !hasOrder && len(t.Mappings) == 0 && len(t.Queues) > 0
}

// listOf returns a topic's list, if all topics with that list have the same outline.
func (o *outliner) listOf(t *fsm.Topic) (_ queueList, isShared bool) {
	if !o.isPlain(t) || len(o.lostOn[t.Name]) > 0 {
		return queueList{}, false
	}
	return queueList{&t.Queues[0], len(t.Queues)}, true
}

// outline judges a topic. The targets are valid until the next call.
func (o *outliner) outline(t *fsm.Topic) (result outline) {
	if !o.isPlain(t) {
		judged := Judge(o.model.Route(t.Name))
		result = outline{Summary: judged.Summary, targets: judged.Targets}
		for i := range judged.Parts {
			result.countFailures(&judged.Parts[i])
		}
		return result
	}
	entries := o.entriesOf(t)
	o.targets = o.targets[:0]
	for _, e := range entries {
		if result.countFailures(&e.part); e.part.Send.Used > 0 {
			o.targets = append(o.targets, Target{e.part.Broker, e.part.Send.Used})
		}
	}
	result.Summary, result.targets = o.summaryOf(entries), o.targets
	return result
}

func (o *outliner) entriesOf(t *fsm.Topic) []*judgedEntry {
	if missing := len(t.Queues) - len(o.recent); missing > 0 {
		o.recent = append(o.recent, make([]*judgedEntry, missing)...)
	}
	entries := o.recent[:len(t.Queues)]
	for i, q := range t.Queues {
		if key := (entryKey{queues: q}); entries[i] == nil || entries[i].entryKey != key {
			entries[i] = o.entry(key)
		}
	}
	for _, broker := range o.lostOn[t.Name] {
		i, isListed := positionIn(t, broker)
		if isListed && o.model.lostTopic(broker, t.Name) != nil {
			entries[i] = o.entry(entryKey{queues: t.Queues[i], isLost: true})
		}
	}
	return entries
}

func (o *outliner) entry(key entryKey) *judgedEntry {
	if e := o.entries[key]; e != nil {
		return e
	}
	e := &judgedEntry{entryKey: key, host: o.model.hostOf(key.queues)}
	if key.isLost {
		e.host.Fault = Lost
	}
	e.part = Judge(Route{Hosts: []Host{e.host}}).Parts[0]
	class := partClass{classOf(e.part.Send), classOf(e.part.Read)}
	if e.class = slices.Index(o.classes, class); e.class < 0 {
		e.class, o.classes = len(o.classes), append(o.classes, class)
	}
	o.entries[key] = e
	return e
}

func (o *outliner) summaryOf(entries []*judgedEntry) Summary {
	occurs := make([]byte, len(o.classes))
	var examples []Host
	for _, e := range entries {
		if occurs[e.class] == 0 {
			occurs[e.class], examples = 1, append(examples, e.host)
		}
	}
	s, isKnown := o.summaries[classSet(occurs)]
	if !isKnown {
		s = Judge(Route{Hosts: examples}).Summary
		o.summaries[classSet(occurs)] = s
	}
	return s
}
