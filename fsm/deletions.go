package fsm

import (
	"math"
	"slices"
	"sync"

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
	next := *s
	next.deletions = s.deletions.with(d, rules)
	return &next
}

// deletionLog is an immutable list of deletions, the oldest first. It merges new ones in batches, so that a deletion
// need not copy the whole list. The zero value is empty.
type deletionLog struct {
	settled []*fsmpb.Deletion
	pending []*fsmpb.Deletion        // newer than settled; all have a topic
	merged  func() []*fsmpb.Deletion // caches the result of all; nil if nothing is pending
}

// maxPendingDeletions is the size of a batch. It has no effect on the content of the list.
const maxPendingDeletions = 128

func (l deletionLog) all() []*fsmpb.Deletion {
	if l.merged == nil {
		return l.settled
	}
	return l.merged()
}

func (l deletionLog) with(d *fsmpb.Deletion, rules rules) deletionLog {
	if !rules.keepsManyDeletions {
		list := mergeDeletions(l.all(), []*fsmpb.Deletion{d}, math.MaxInt)
		if len(list) > maxDeletionsAtLevel5 {
			list = list[1:]
			list[0] = &fsmpb.Deletion{Index: list[0].Index}
		}
		return deletionLog{settled: list}
	}
	if d.Topic == "" || len(l.pending) == maxPendingDeletions {
		return deletionLog{settled: mergeDeletions(l.all(), []*fsmpb.Deletion{d}, maxDeletions)}
	}
	settled, pending := l.settled, append(slices.Clip(l.pending), d)
	merge := func() []*fsmpb.Deletion { return mergeDeletions(settled, pending, maxDeletions) }
	return deletionLog{settled: settled, pending: pending, merged: sync.OnceValue(merge)}
}

// mergeDeletions returns a new list with the last deletion of each topic. Above the limit, it drops the oldest ones,
// except for restores.
func mergeDeletions(older, newer []*fsmpb.Deletion, limit int) []*fsmpb.Deletion {
	last := make(map[string]*fsmpb.Deletion, len(newer))
	for _, d := range newer {
		last[d.Topic] = d
	}
	list := slices.DeleteFunc(slices.Concat(older, newer), func(d *fsmpb.Deletion) bool {
		return last[d.Topic] != nil && last[d.Topic] != d
	})
	excess := len(list) - limit
	kept := list[:0]
	for _, d := range list {
		if excess > 0 && d.Topic != "" {
			excess--
			continue
		}
		kept = append(kept, d)
	}
	clear(list[len(kept):])
	return kept
}

// deletedAfter returns the deletions and restores after a log index.
func (s *State) deletedAfter(index uint64) []*fsmpb.Deletion {
	all := s.deletions.all()
	first := len(all)
	for first > 0 && all[first-1].Index > index {
		first--
	}
	return all[first:]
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
