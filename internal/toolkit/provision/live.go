package provision

import (
	"maps"
	"slices"
)

// Unserved returns the sorted names of the topics for which the changes would give producers new queues.
func (t *Template) Unserved(c Changes) (names []string) {
	for _, topic := range c.Topics {
		if _, isCopied := t.Topics[topic.Name]; isCopied && topic.Name != ProxyTopic {
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Staged returns a template in which the given topics have no write queues. Applying it first gives broadcasting consumers
// and slaves time to take the read queues. Both templates share their groups.
func (t *Template) Staged(topics []string) *Template {
	staged := *t
	staged.Topics = maps.Clone(t.Topics)
	for _, name := range topics {
		topic := t.Topics[name]
		topic.WriteQueues = 0
		staged.Topics[name] = topic
	}
	return &staged
}

// KeepSettings adopts the conflicting settings that a broker in service has for topics and groups, and returns their names.
// Its clients already depend on them. That includes the default settings of a group that has consumed there.
func (t *Template) KeepSettings(have Metadata, c Changes) (topics, groups []string) {
	isConflict := make(map[string]bool, len(c.Conflicts))
	for _, name := range c.Conflicts {
		isConflict[name] = true
	}
	for _, name := range slices.Sorted(maps.Keys(t.Topics)) {
		if isConflict["topic "+name] {
			t.Topics[name], topics = have.Topics[name], append(topics, name)
		}
	}
	hasConsumed := make(map[string]bool)
	for s, queues := range have.Offsets {
		for _, offset := range queues {
			hasConsumed[s.GroupName()] = hasConsumed[s.GroupName()] || offset > 0
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.groups)) {
		existing := have.Groups[name]
		usesDefaults := existing != nil && hasConsumed[name] && !existing.HasSettingsOf(t.groups[name])
		if isConflict["group "+name] || usesDefaults {
			t.groups[name], groups = existing, append(groups, name)
		}
	}
	return topics, groups
}

// DropUnrelated removes what concerns only topics that the template does not have. It must follow [Template.AddReaders].
// A group without any offsets stays, because nothing tells which topics it reads.
func (t *Template) DropUnrelated() {
	isRelated := maps.Clone(t.broadcasting)
	for s := range t.readers {
		isRelated[s.Group] = true
	}
	for topic := range t.Topics {
		for group := range t.source.Modes[topic] {
			isRelated[group] = true
		}
	}
	for group, bans := range t.source.Bans {
		maps.DeleteFunc(bans, func(topic string, _ int) bool { return t.Topics[topic].Name == "" })
		isRelated[group] = isRelated[group] || len(bans) > 0
	}
	maps.DeleteFunc(t.groups, func(name string, _ Group) bool { return t.committing[name] && !isRelated[name] })
}
