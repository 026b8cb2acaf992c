package scaling

import (
	"fmt"
	"maps"
	"slices"
)

const (
	permWrite = 2
	permRead  = 4
)

// changes is what a broker lacks, compared with a [template].
type changes struct {
	groups  []group
	topics  []topic
	bans    []subscription
	modes   []requestMode
	offsets map[string][]missingOffsets // by topic

	// conflicts names the topics and groups that somebody has given other settings. They are never changed.
	conflicts []string
}

// missingOffsets lists the queues of a topic for which a group has no offset.
type missingOffsets struct {
	group  string
	queues []int
}

// changesFor compares a broker's metadata with the template.
func (t *template) changesFor(have metadata) changes {
	c := changes{offsets: make(map[string][]missingOffsets)}
	for _, name := range slices.Sorted(maps.Keys(t.groups)) {
		c.compareGroup(t, have, name)
	}
	for _, name := range slices.Sorted(maps.Keys(t.topics)) {
		c.compareTopic(t, have, name)
	}
	for _, s := range sortedSubscriptions(t.readers) {
		missing := missingOffsets{group: s.group}
		for queue := range t.topics[s.topic].ReadQueues {
			if _, found := have.offsets[s][queue]; !found {
				missing.queues = append(missing.queues, queue)
			}
		}
		if len(missing.queues) > 0 {
			c.offsets[s.topic] = append(c.offsets[s.topic], missing)
		}
	}
	return c
}

// compareGroup replaces a group that has the default settings. A consumer's heartbeat creates such a group, and its
// retry topic, as soon as the broker registers TBW102.
func (c *changes) compareGroup(t *template, have metadata, name string) {
	defaults := have.Groups[toolsGroup]
	switch g := have.Groups[name]; {
	case g.hasSettingsOf(t.groups[name]):
	case g == nil || defaults.hasSettingsOf(g):
		c.groups = append(c.groups, t.groups[name])
	default:
		c.conflicts = append(c.conflicts, "group "+name)
	}
	// Retries are spread over the group's retryQueueNums, and nobody would read those beyond the topic's queues.
	retry, isCreated := have.Topics[retryPrefix+name]
	if wanted := t.source.Topics[retryPrefix+name]; isCreated && retry.ReadQueues < wanted.ReadQueues {
		c.topics = append(c.topics, wanted)
	}
	for topic, denied := range t.source.Bans[name] {
		if denied&permRead != 0 && have.Bans[name][topic]&permRead == 0 {
			c.bans = append(c.bans, subscription{topic, name})
		}
	}
}

func (c *changes) compareTopic(t *template, have metadata, name string) {
	wanted := t.topics[name]
	existing, exists := have.Topics[name]
	if !have.isVersion5 {
		existing.IsOrdered = wanted.IsOrdered // such a broker gets the flag only from ORDER_TOPIC_CONFIG
	}
	switch {
	case !exists:
		c.topics = append(c.topics, wanted)
	case name != proxyTopic && !existing.equals(wanted):
		c.conflicts = append(c.conflicts, "topic "+name)
	}
	for group, mode := range t.source.Modes[name] {
		switch existing, exists := have.Modes[name][group]; {
		case t.groups[group] == nil:
		case !exists:
			c.modes = append(c.modes, mode)
		case existing != mode:
			c.conflicts = append(c.conflicts, "the consume mode of "+subscription{name, group}.String())
		}
	}
}

func (c changes) countOffsets() (count int) {
	for _, groups := range c.offsets {
		for _, missing := range groups {
			count += len(missing.queues)
		}
	}
	return count
}

// missing names everything that the changes would write.
func (c changes) missing() (names []string) {
	for _, g := range c.groups {
		names = append(names, fmt.Sprint("group ", g["groupName"]))
	}
	for _, t := range c.topics {
		names = append(names, "topic "+t.Name)
	}
	for _, s := range c.bans {
		names = append(names, "the read ban of "+s.String())
	}
	for _, m := range c.modes {
		names = append(names, "the consume mode of "+subscription{m.Topic, m.Group}.String())
	}
	for _, topic := range slices.Sorted(maps.Keys(c.offsets)) {
		names = append(names, "offsets for "+topic)
	}
	return names
}

// differences names what is missing or in conflict.
func (c changes) differences() []string { return append(c.missing(), c.conflicts...) }
