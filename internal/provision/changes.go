package provision

import (
	"fmt"
	"maps"
	"slices"
)

const (
	PermWrite = 2
	PermRead  = 4
)

// Changes is what a broker lacks, compared with a [Template].
type Changes struct {
	Groups  []Group
	Topics  []Topic
	Bans    []Subscription
	modes   []RequestMode
	Offsets map[string][]MissingOffsets // by topic

	// Conflicts names the topics and groups that somebody has given other settings. They are never changed.
	Conflicts []string
}

// MissingOffsets lists the queues of a topic for which a group has no offset.
type MissingOffsets struct {
	Group  string
	Queues []int
}

// ChangesFor compares a broker's metadata with the template.
func (t *Template) ChangesFor(have Metadata) Changes {
	c := Changes{Offsets: make(map[string][]MissingOffsets)}
	for _, name := range slices.Sorted(maps.Keys(t.groups)) {
		c.compareGroup(t, have, name)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Topics)) {
		c.compareTopic(t, have, name)
	}
	for _, s := range sortedSubscriptions(t.readers) {
		missing := MissingOffsets{Group: s.Group}
		for queue := range t.Topics[s.Topic].ReadQueues {
			if _, found := have.Offsets[s][queue]; !found {
				missing.Queues = append(missing.Queues, queue)
			}
		}
		if len(missing.Queues) > 0 {
			c.Offsets[s.Topic] = append(c.Offsets[s.Topic], missing)
		}
	}
	return c
}

// compareGroup replaces a group that has the default settings. A consumer's heartbeat creates such a group, and its
// retry topic, as soon as the broker registers TBW102.
func (c *Changes) compareGroup(t *Template, have Metadata, name string) {
	defaults := have.Groups[ToolsGroup]
	switch g := have.Groups[name]; {
	case g.HasSettingsOf(t.groups[name]):
	case g == nil || defaults.HasSettingsOf(g):
		c.Groups = append(c.Groups, t.groups[name])
	default:
		c.Conflicts = append(c.Conflicts, "group "+name)
	}
	// Retries are spread over the group's retryQueueNums, and nobody would read those beyond the topic's queues.
	retry, isCreated := have.Topics[RetryPrefix+name]
	if wanted := t.source.Topics[RetryPrefix+name]; isCreated && retry.ReadQueues < wanted.ReadQueues {
		c.Topics = append(c.Topics, wanted)
	}
	for topic, denied := range t.source.Bans[name] {
		if denied&PermRead != 0 && have.Bans[name][topic]&PermRead == 0 {
			c.Bans = append(c.Bans, Subscription{topic, name})
		}
	}
}

func (c *Changes) compareTopic(t *Template, have Metadata, name string) {
	wanted := t.Topics[name]
	existing, exists := have.Topics[name]
	if !have.isVersion5 {
		existing.IsOrdered = wanted.IsOrdered // such a broker gets the flag only from ORDER_TOPIC_CONFIG
	}
	switch {
	case !exists:
		c.Topics = append(c.Topics, wanted)
	case name != ProxyTopic && !existing.equals(wanted):
		c.Conflicts = append(c.Conflicts, "topic "+name)
	}
	for group, mode := range t.source.Modes[name] {
		switch existing, exists := have.Modes[name][group]; {
		case t.groups[group] == nil:
		case !exists:
			c.modes = append(c.modes, mode)
		case existing != mode:
			c.Conflicts = append(c.Conflicts, "the consume mode of "+Subscription{name, group}.String())
		}
	}
}

func (c Changes) CountOffsets() (count int) {
	for _, groups := range c.Offsets {
		for _, missing := range groups {
			count += len(missing.Queues)
		}
	}
	return count
}

// Missing names everything that the changes would write.
func (c Changes) Missing() (names []string) {
	for _, g := range c.Groups {
		names = append(names, fmt.Sprint("group ", g["groupName"]))
	}
	for _, t := range c.Topics {
		names = append(names, "topic "+t.Name)
	}
	for _, s := range c.Bans {
		names = append(names, "the read ban of "+s.String())
	}
	for _, m := range c.modes {
		names = append(names, "the consume mode of "+Subscription{m.Topic, m.Group}.String())
	}
	for _, topic := range slices.Sorted(maps.Keys(c.Offsets)) {
		names = append(names, "offsets for "+topic)
	}
	return names
}

// Differences names what is missing or in conflict.
func (c Changes) Differences() []string { return append(c.Missing(), c.Conflicts...) }
