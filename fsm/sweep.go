package fsm

import (
	"slices"

	"namesrv/remoting/protocol"
)

// sweep removes all queue entries and static mappings of some groups, sorted by name, from the topic table. It visits
// each topic once, and returns the former entries of each group, sorted by topic. The caller must delete the groups'
// index entries.
func (d *draft) sweep(groups []*BrokerGroup) [][]topicEntry {
	gone, swept, most := make([]string, len(groups)), make([][]topicEntry, len(groups)), 0
	for i, g := range groups {
		count := d.base.TopicsAt(g.Name)
		gone[i], swept[i], most = g.Name, make([]topicEntry, 0, count), max(most, count)
	}
	isMappingGone := func(m *protocol.QueueMapping) bool {
		_, found := slices.BinarySearch(gone, m.BrokerName)
		return found
	}
	d.expectChanges(most)
	topics, lists := d.topics.Cursor(), make(queueLists)
	var last *Topic
	var matches []match
	for name := range d.base.topicsWith(gone) {
		t, _ := topics.Get(name)
		if !sharesQueues(t, last) {
			matches = appendMatches(matches[:0], t.Queues, gone)
		}
		last = t
		mappings := remaining(t.Mappings, isMappingGone)
		if len(matches) == 0 && len(mappings) == len(t.Mappings) {
			continue
		}
		for _, m := range matches {
			swept[m.broker] = append(swept[m.broker], topicEntry{t.Name, t.Queues[m.queue]})
		}
		queues := lists.changed(t.Queues, nil, func() []*QueueEntry { return withoutMatches(t.Queues, matches) })
		d.store(topicChange{old: t, next: &Topic{Name: t.Name, Queues: queues, Mappings: mappings}})
	}
	return swept
}

// match is the position of a broker in a list of queue entries, and in a list of brokers.
type match struct{ queue, broker int }

// appendMatches intersects two sorted lists. It skips ahead in both, because either can be much longer than the other.
func appendMatches(matches []match, queues []*QueueEntry, brokers []string) []match {
	var at match
	for at.queue < len(queues) && at.broker < len(brokers) {
		skipped, found := search(queues[at.queue:], brokers[at.broker])
		if at.queue += skipped; found {
			matches = append(matches, at)
			at.queue++
		}
		at.broker++
		hasMore := at.queue < len(queues) && at.broker+1 < len(brokers)
		if hasMore && brokers[at.broker+1] < queues[at.queue].Broker {
			skipped, _ = slices.BinarySearch(brokers[at.broker:], queues[at.queue].Broker)
			at.broker += skipped
		}
	}
	return matches
}

func withoutMatches(queues []*QueueEntry, matches []match) []*QueueEntry {
	if len(matches) == len(queues) {
		return nil
	}
	kept, from := make([]*QueueEntry, 0, len(queues)-len(matches)), 0
	for _, m := range matches {
		kept, from = append(kept, queues[from:m.queue]...), m.queue+1
	}
	return append(kept, queues[from:]...)
}
