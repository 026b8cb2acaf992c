package fsm

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// nameTopics stores in an event the names of some topics that its broker has in s, and the number of the others.
func (done effect) nameTopics(e *history.Event, s *State) {
	of, _ := s.index.Get(e.Broker)
	if e.BrokerCluster = done.clusterOf(e.Broker, s); e.BrokerCluster != "" {
		e.SetTopics(of.topics.Len(), withFewSystemTopics(of.topics.Runs()))
		return
	}
	for name := range of.topics.All() {
		if e.Topics = append(e.Topics, name); len(e.Topics) == history.MaxNames {
			break
		}
	}
	e.MoreTopics = of.topics.Len() - len(e.Topics)
}

// clusterOf returns the value for [history.Event.BrokerCluster]. It is "" for commands of older versions, whose events
// must not change.
func (done effect) clusterOf(broker string, s *State) string {
	if g := s.BrokerGroup(broker); g != nil && done.rules.eventsNameCluster {
		return g.Cluster
	}
	return ""
}

// withFewSystemTopics returns the names of sorted runs. Once it has returned more system topics than an event stores, it
// skips most further ones without reading them, because a broker can have a hundred thousand retry topics.
func withFewSystemTopics(runs iter.Seq[[]string]) iter.Seq[string] {
	return func(yield func(string) bool) {
		system := 0
		for run := range runs {
			if protocol.AreSystemTopics(run[0], run[len(run)-1]) {
				if system >= history.MaxNames {
					continue
				}
				system += len(run)
			}
			for _, name := range run {
				if !yield(name) {
					return
				}
			}
		}
	}
}

// topicsOf returns an event about the changed topics of one broker. Topics with the same settings as before are left
// out.
func (done effect) topicsOf(broker, why string) []*history.Event {
	e := &history.Event{Kind: history.Permission, Broker: broker, BrokerCluster: done.clusterOf(broker, done.after), Why: why}
	var first settingsChange
	alike := true // all topics have changed in the same way
	for _, t := range done.topics {
		c := t.on(broker)
		if c == (settingsChange{}) {
			continue
		}
		if len(e.Topics) == 0 {
			first = c
		}
		alike = alike && c == first
		if !c.isPermission() {
			e.Kind = history.Topic
		}
		e.Topics = append(e.Topics, t.next.Name)
	}
	if len(e.Topics) == 0 {
		return nil
	}
	example := e.Topics[0]
	slices.Sort(e.Topics)
	e.Topics = slices.Compact(e.Topics)
	e.Title = fmt.Sprintf("%d topics changed on %s", len(e.Topics), short(broker))
	if len(e.Topics) == 1 {
		e.Title = fmt.Sprintf("%s changed on %s", short(e.Topics[0]), short(broker))
	}
	if e.BrokerCluster != "" {
		e.SetTopics(len(e.Topics), withFewSystemTopics(slices.Chunk(e.Topics, 128)))
		if !alike {
			example = e.Topics[0]
			first = done.changeOf(example, broker)
		}
	}
	e.Detail = first.String()
	if !alike {
		e.Detail = short(example) + ": " + e.Detail + "; others changed differently"
	}
	return []*history.Event{e}
}

// changeOf returns the first change of a topic on a broker.
func (done effect) changeOf(topic, broker string) settingsChange {
	for _, t := range done.topics {
		if t.next.Name != topic {
			continue
		}
		if c := t.on(broker); c != (settingsChange{}) {
			return c
		}
	}
	return settingsChange{}
}

// settingsChange describes how a topic has changed on one broker. The zero value means that nothing has changed.
type settingsChange struct {
	old, next      QueueSettings
	had, has       bool // the topic had, or has, queues on the broker
	changedMapping bool // a static mapping of the topic has changed
}

func (c topicChange) on(broker string) (on settingsChange) {
	old, at := c.old.entryOf(broker, c.at)
	next, _ := c.next.entryOf(broker, at)
	if old != nil {
		on.old, on.had = old.Settings, true
	}
	if next != nil {
		on.next, on.has = next.Settings, true
	}
	switch {
	case on.had != on.has:
		return on
	case on.old != on.next:
		return on.difference()
	}
	return settingsChange{changedMapping: !slices.EqualFunc(c.old.Mappings, c.next.Mappings, sameMapping)}
}

// difference returns the change without the settings that stayed the same: they are 0 in the result. Topics that have
// changed in the same way then have equal results.
func (c settingsChange) difference() settingsChange {
	if c.old.Read == c.next.Read && c.old.Write == c.next.Write {
		c.old.Read, c.old.Write, c.next.Read, c.next.Write = 0, 0, 0, 0
	}
	if c.old.Perm == c.next.Perm {
		c.old.Perm, c.next.Perm = 0, 0
	}
	if c.old.SysFlag == c.next.SysFlag {
		c.old.SysFlag, c.next.SysFlag = 0, 0
	}
	return c
}

// isPermission reports whether nothing but the permission has changed.
func (c settingsChange) isPermission() bool {
	c.old.Perm = c.next.Perm
	return c.had && c.has && c.old == c.next
}

func (c settingsChange) String() string {
	switch {
	case c.changedMapping:
		return "new static mapping"
	case !c.had:
		return "new: " + queuesOf(c.next) + ", permission " + permissionOf(c.next)
	case !c.has:
		return "removed: " + queuesOf(c.old)
	}
	var parts []string
	if c.old.Read != c.next.Read || c.old.Write != c.next.Write {
		parts = append(parts, queuesOf(c.old)+" → "+queuesOf(c.next))
	}
	if c.old.Perm != c.next.Perm {
		parts = append(parts, "permission "+permissionOf(c.old)+" → "+permissionOf(c.next))
	}
	if c.old.SysFlag != c.next.SysFlag {
		parts = append(parts, fmt.Sprintf("system flag %d → %d", c.old.SysFlag, c.next.SysFlag))
	}
	return strings.Join(parts, ", ")
}

func queuesOf(q QueueSettings) string {
	if q.Read == q.Write {
		return counted(int(q.Read), "queue")
	}
	return fmt.Sprintf("%d read and %d write queues", q.Read, q.Write)
}

func permissionOf(q QueueSettings) string {
	switch q.Perm & protocol.PermReadWrite {
	case protocol.PermReadWrite:
		return fmt.Sprintf("%d (read and write)", q.Perm)
	case protocol.PermWrite:
		return fmt.Sprintf("%d (write only)", q.Perm)
	case 0:
		return fmt.Sprintf("%d (none)", q.Perm)
	}
	return fmt.Sprintf("%d (read only)", q.Perm)
}
