package fsm

import (
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// The tables remember recent deletions, so that a journal does not bring a deleted topic back. An entry without a topic
// stands for a restore, which supersedes all earlier journal entries.

const (
	// maxDeletions is how many deletions the tables remember. Forgetting one can bring its topic back, which is better
	// than losing a live broker.
	maxDeletions = 4096
	// maxDeletionsAtLevel5 applies to old log entries. What they forget counts as a restore.
	maxDeletionsAtLevel5 = 256
)

// withDeletion remembers a command that deletes a topic or restores a backup, also if the topic exists only in a journal.
func (s *State) withDeletion(c Command, rules rules, index uint64) *State {
	d := &fsmpb.Deletion{Index: index}
	switch c := c.command.(type) {
	case deleteTopicCommand:
		d.Topic = c.Topic
	case restoreCommand:
	default:
		return s
	}
	list := slices.DeleteFunc(slices.Clone(s.deletions), func(old *fsmpb.Deletion) bool { return old.Topic == d.Topic })
	list = append(list, d)
	switch {
	case !rules.keepsManyDeletions && len(list) > maxDeletionsAtLevel5:
		list = list[1:]
		list[0] = &fsmpb.Deletion{Index: list[0].Index}
	case len(list) > maxDeletions:
		oldest := slices.IndexFunc(list, func(d *fsmpb.Deletion) bool { return d.Topic != "" })
		list = slices.Delete(list, oldest, oldest+1)
	}
	next := *s
	next.deletions = list
	return &next
}

// deletedAfter returns the deletions and restores after a log index.
func (s *State) deletedAfter(index uint64) []*fsmpb.Deletion {
	first := len(s.deletions)
	for first > 0 && s.deletions[first-1].Index > index {
		first--
	}
	return s.deletions[first:]
}

// isUndoneByDeletion reports whether nothing of a journal entry may take effect. A registration survives the deletion of
// some of its topics, because it also says that its broker is alive.
func (s *State) isUndoneByDeletion(l JournalEntry) bool {
	survives := l.registration() != nil && l.survivesDeletion
	return slices.ContainsFunc(s.deletedAfter(l.Since), func(d *fsmpb.Deletion) bool {
		return d.Topic == "" || !survives && l.hasTopic(d.Topic)
	})
}

// withoutDeleted returns the registration of a journal entry without the topics that were deleted since, or the same
// registration if it has none of them.
func (s *State) withoutDeleted(l JournalEntry) *Registration {
	r, deleted := l.registration(), make(map[string]bool)
	for _, d := range s.deletedAfter(l.Since) {
		if l.hasTopic(d.Topic) {
			deleted[d.Topic] = true
		}
	}
	if len(deleted) == 0 {
		return r
	}
	rest := *r
	rest.Topics = remaining(r.Topics, func(t protocol.TopicConfig) bool { return deleted[t.Name] })
	rest.Mappings = remaining(r.Mappings, func(m protocol.QueueMapping) bool { return deleted[m.Topic] })
	return &rest
}
