package fsm

// queueLists lets topics share their lists of queue entries. Most topics of a cluster have the same queues on the same
// brokers, and a command usually changes all of them in the same way. Topics that shared a list before the command then
// share the changed list, too. Without this, a registration would copy the list of each topic of the broker, and these
// lists would take most of the memory of the topic table.
//
// A queueLists remembers the changes of one command.
type queueLists map[listChange][]*QueueEntry

// listChange identifies a changed list of queue entries: the list before the change, and the queue entry that the change
// added to it. The field added is nil if the change has only removed queue entries or write permissions.
type listChange struct {
	before **QueueEntry // address of the first element, because two lists never share an element; nil for the empty list
	added  *QueueEntry
}

// changed returns the list that results from a change of the list before. It calls the function change only if this
// command has not changed the same list in the same way yet.
func (l queueLists) changed(before []*QueueEntry, added *QueueEntry, change func() []*QueueEntry) []*QueueEntry {
	key := listChange{added: added}
	if len(before) > 0 {
		key.before = &before[0]
	}
	after, known := l[key]
	if !known {
		after = change()
		l[key] = after
	}
	return after
}

// sharesQueues reports whether two topics exist and use the same memory for their lists of queue entries.
func sharesQueues(a, b *Topic) bool {
	return a != nil && b != nil && len(a.Queues) > 0 && len(a.Queues) == len(b.Queues) && &a.Queues[0] == &b.Queues[0]
}
