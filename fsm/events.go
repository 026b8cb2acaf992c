package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"namesrv/fsm/eventlog"
	"namesrv/fsm/history"
)

// changedTopics lists the topics that a command has changed.
type changedTopics struct{ topics []topicChange }

// topicChange is a topic before and after a change.
type topicChange struct {
	old, next *Topic
	at        int // a hint for the position of the changed queue entry
}

// effect is what a command has changed.
type effect struct {
	before, after *State
	topics        []topicChange
	rules         rules
}

// recordEvents writes the events of a command to the history.
func (s *State) recordEvents(c Command, done effect, index uint64, millis int64) {
	events := c.events(done)
	if len(events) == 0 {
		return
	}
	for _, e := range events {
		e.Index, e.Millis, e.Peer = index, eventTime(e.Millis, millis), c.cause.Peer
		if e.Client == "" { // the events of a batch of KV writes already name their clients
			e.Client, e.Host, e.Program = c.cause.Client, cmp.Or(c.cause.Host, e.Host), c.cause.Program
		}
	}
	limits := eventlog.Limits{
		Bytes: s.settings.MaxHistoryBytes, AddressDays: s.settings.HistoryAddressDays,
		SharesByBroker: done.rules.sharesByBroker,
	}
	if done.rules.pinsEvents {
		pinned := s.pinnedEvents
		if done.rules.pinsDrains {
			pinned = s.pinnedEventsAndDrains
		}
		s.history = s.history.WithPinned(limits, pinned, events...)
	} else {
		s.history = s.history.With(limits, events...)
	}
}

func (c registerCommand) events(done effect) []*history.Event {
	r := c.r
	before, after := done.before.Registered(r.Cluster, r.Broker, r.Addr), done.after.Registered(r.Cluster, r.Broker, r.Addr)
	switch {
	case after == nil:
		return []*history.Event{done.leftEvent(before, "another broker with the same ID was elected master later")}
	case before == nil || before.ID != after.ID:
		return []*history.Event{done.joinedEvent(after)}
	}
	why := "the broker registered a new topic table"
	if r.ID != masterID {
		why = "a slave of the broker registered its topic table, because there is no master"
	}
	if events := done.topicsOf(r.Broker, why); events != nil {
		return events
	}
	return done.settingsOf(before, after)
}

// settingsOf returns an event about the changed settings of a broker, such as its zone. The event also lists the topics
// of the broker, because these settings influence their routes.
func (done effect) settingsOf(before, after *RegisteredBroker) []*history.Event {
	settings := func(s *State, l *RegisteredBroker) []string {
		g := s.BrokerGroup(l.Broker)
		return []string{"zone " + short(g.Zone), fmt.Sprintf("acting master %t", g.Acting), fmt.Sprintf("timeout %d s", l.TimeoutMillis/1000),
			"HA address " + short(l.HAServerAddr), counted(len(l.Filters), "filter server"), "declared addresses " + short(cmp.Or(string(l.Declared), "none"))}
	}
	var changes []string
	old, next := settings(done.before, before), settings(done.after, after)
	for i := range old {
		if old[i] != next[i] {
			changes = append(changes, old[i]+" → "+next[i])
		}
	}
	if changes == nil {
		return nil
	}
	e := &history.Event{Kind: history.Broker, Broker: after.Broker, Address: after.Addr, Title: "the settings of " + short(after.Broker) + " changed",
		Detail: strings.Join(changes, ", "), Why: "the broker registered with other settings"}
	done.nameTopics(e, done.after)
	return []*history.Event{e}
}

// joinedEvent returns the event about the first registration of a broker.
func (done effect) joinedEvent(l *RegisteredBroker) *history.Event {
	e := &history.Event{Kind: history.Broker, Broker: l.Broker, Address: l.Addr, Why: "the broker registered",
		Title: fmt.Sprintf("%s registered its %s %s", short(l.Broker), roleOf(l.ID), short(l.Addr))}
	done.nameTopics(e, done.after)
	if l.ID == masterID {
		e.Detail = counted(len(e.Topics)+e.MoreTopics, "topic")
	}
	if missing := len(done.after.Lost(l.Broker)); missing > 0 && l.ID == masterID {
		e.Detail += fmt.Sprintf(", %d fewer than before", missing)
	}
	if g := done.before.BrokerGroup(l.Broker); g != nil {
		if addr, found := g.Addr(l.ID); found && addr != l.Addr {
			e.Title = fmt.Sprintf("%s has a new %s %s", short(l.Broker), roleOf(l.ID), short(l.Addr))
			e.Detail = strings.TrimPrefix(e.Detail+"; the address was "+short(addr), "; ")
		}
	}
	return e
}

func (c removeCommand) events(done effect) (events []*history.Event) {
	for _, r := range c {
		if l := done.before.RegisteredByKey(r.Key); l != nil && done.after.RegisteredByKey(r.Key) == nil {
			e := done.leftEvent(l, r.Why)
			e.Millis = r.millis
			events = append(events, e)
		}
	}
	return events
}

// leftEvent returns the event about the removal of a broker.
func (done effect) leftEvent(l *RegisteredBroker, why string) *history.Event {
	e := &history.Event{Kind: history.Broker, Broker: l.Broker, Address: l.Addr, Why: why,
		Title: fmt.Sprintf("%s lost its %s %s", short(l.Broker), roleOf(l.ID), short(l.Addr)), Host: l.Host}
	done.nameTopics(e, done.before)
	if l.ID == masterID {
		e.Detail = counted(len(e.Topics)+e.MoreTopics, "topic") + " without a master there"
	}
	if done.after.BrokerGroup(l.Broker) == nil {
		e.Detail = counted(len(e.Topics)+e.MoreTopics, "topic") + " no longer there"
	}
	return e
}

func roleOf(id int64) string {
	if id == masterID {
		return "master"
	}
	return fmt.Sprintf("slave %d", id)
}

func (c deleteTopicCommand) events(done effect) []*history.Event {
	e := &history.Event{Kind: history.Topic, Title: short(c.Topic) + " was deleted", Why: "a program deleted the topic", Topics: []string{c.Topic}}
	switch {
	case len(done.topics) > 0:
		e.Detail = "it was on " + brokersOf(done.topics[0].old)
	case done.rules.deletesLostTopics && len(c.forgottenIn(done.before, done.rules)) > 0:
		e.Detail = "its brokers were gone or had lost it"
	default:
		return nil
	}
	if c.Cluster != "" {
		e.Title += " in cluster " + short(c.Cluster)
	}
	return []*history.Event{e}
}

func (c registerTopicCommand) events(done effect) []*history.Event {
	if len(done.topics) == 0 {
		return nil
	}
	e := &history.Event{Kind: history.Topic, Title: "the queues of " + short(c.topic) + " were set", Why: "a program registered the topic", Topics: []string{c.topic},
		Detail: "it is on " + brokersOf(done.topics[0].next)}
	if len(c.queues) == 1 {
		e.Broker = c.queues[0].BrokerName
	}
	return []*history.Event{e}
}

// brokersOf returns a text for the history. It names at most five brokers of the topic, and counts the others.
func brokersOf(t *Topic) string {
	const most = 5
	var names []string
	for _, q := range t.Queues[:min(len(t.Queues), most)] {
		names = append(names, short(q.Broker))
	}
	if more := len(t.Queues) - most; more > 0 {
		names = append(names, counted(more, "more broker"))
	}
	return strings.Join(names, ", ")
}

func (c setPermCommand) events(done effect) []*history.Event {
	if c.AsDeclared {
		return done.topicsOf(c.Broker, "the broker was restarted while a peer was alone")
	}
	if c.AddWrite {
		return done.topicsOf(c.Broker, "a program gave the broker its write permission back")
	}
	return done.topicsOf(c.Broker, whyWriteRemoved)
}

func (c putKVCommand) events(done effect) []*history.Event {
	return done.keyChanged(c.Namespace, c.Key)
}

func (c deleteKVCommand) events(done effect) []*history.Event {
	return done.keyChanged(c.Namespace, c.Key)
}

func (done effect) keyChanged(namespace, key string) []*history.Event {
	before, had := done.before.KV(namespace, key)
	after, has := done.after.KV(namespace, key)
	if !had && !has {
		return []*history.Event{{Kind: history.KV, Namespace: namespace, Title: "KV namespace " + short(namespace) + " was created", Why: "a program wrote to KV"}}
	}
	if namespace == DrainNamespace && had != has {
		e := &history.Event{Kind: history.Permission, Broker: key, Title: short(key) + " was undrained", Detail: "former permissions apply", Why: "a program ended the drain"}
		if has {
			e = &history.Event{Kind: history.Drain, Broker: key, Title: short(key) + " was drained", Detail: "producers avoid it", Why: "a program drained the broker"}
		}
		done.nameTopics(e, done.after)
		return []*history.Event{e}
	}
	e := keySetEvent(namespace, key, kvValue{before, had}, kvValue{after, has})
	if !has {
		e.Title = "KV key " + short(key) + " was deleted in " + short(namespace)
	}
	return []*history.Event{e}
}

// keySetEvent returns the event for a new value of a KV key. It avoids temporary strings, because every peer calls it
// for every KV write.
func keySetEvent(namespace, key string, before, after kvValue) *history.Event {
	detail := before.appendSummary(make([]byte, 0, 128))
	detail = after.appendSummary(append(detail, " → "...))
	e := &history.Event{Kind: history.KV, Namespace: namespace, Key: key, Title: "KV key " + short(key) + " was set in " + short(namespace),
		Detail: string(detail), Why: "a program wrote to KV"}
	if namespace == OrderNamespace {
		e.Topics = []string{key}
	}
	return e
}

// kvValue is the value of a KV key that may not exist.
type kvValue struct {
	text   string
	exists bool
}

// appendSummary appends the length and hash of a KV value. The history can then show that a value has changed without
// revealing it.
func (v kvValue) appendSummary(dst []byte) []byte {
	if !v.exists {
		return append(dst, "none"...)
	}
	dst = append(strconv.AppendInt(dst, int64(len(v.text)), 10), " byte"...)
	if len(v.text) != 1 {
		dst = append(dst, 's')
	}
	hash := sha256.Sum256([]byte(v.text))
	return append(hex.AppendEncode(append(dst, " (SHA-256 "...), hash[:6]), ')')
}

func (c changeSettingsCommand) events(done effect) (events []*history.Event) {
	for _, name := range SettingKeys() {
		before, _ := done.before.settings.Get(name)
		if after, _ := done.after.settings.Get(name); after != before {
			events = append(events, &history.Event{Kind: history.Setting, Setting: name, Title: name + " was set to " + after, Detail: before + " → " + after,
				Why: "a program changed the setting"})
		}
	}
	return events
}

func (c initCommand) events(effect) []*history.Event {
	return []*history.Event{{Kind: history.Member, Title: "the cluster was formed", Why: "first start"}}
}

func (c restoreCommand) events(done effect) []*history.Event {
	size := func(s *State) string {
		return counted(s.Counts().Topics, "topic") + " and " + counted(s.Counts().Addresses, "broker")
	}
	detail := size(done.before) + " → " + size(done.after)
	if c.summary != "" {
		detail += "; " + c.summary
	}
	return []*history.Event{{Kind: history.Table, Title: "a backup replaced all tables", Detail: detail, Why: "an operator restored a backup"}}
}

func (c forgetLostCommand) events(done effect) []*history.Event {
	if done.after.BrokerGroup(c.Broker) == nil {
		return []*history.Event{{Kind: history.Broker, Broker: c.Broker, Title: short(c.Broker) + " was forgotten", Why: "an operator said that the broker does not return"}}
	}
	return []*history.Event{{Kind: history.Topic, Broker: c.Broker, Title: "the lost topics of " + short(c.Broker) + " were forgotten", Why: "an operator accepted the loss"}}
}

// This function returns a name for use in a sentence. It cuts long names, and puts quotes around names that could look
// like a part of the sentence, because anyone can register such names.
func short(name string) string {
	name = history.Cut(name, 80)
	if name != "" && !strings.Contains(name, " ") && !strings.Contains(name, `"`) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, "'") + `"`
}

func counted(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return strconv.Itoa(n) + " " + what + "s"
}
