package fsm

import (
	"cmp"
	"maps"
	"slices"

	"namesrv/remoting/protocol"
)

// One deletion can take several commands: brokers delete a topic first and may register without it, and request 216
// arrives once for each peer and cluster. At any point, a producer can auto-create the topic again. This file decides
// what is remembered, so every change needs a new [Level].

const (
	// sameDeletionMillis is the longest pause between the commands of one deletion.
	sameDeletionMillis = 10 * 60_000
	// copyMillis is how long after a deletion a plain topic of the same name is taken for an auto-created copy.
	copyMillis = 24 * 60 * 60_000
	// autoCreatedQueues is the number of queues that RocketMQ's producers ask for by default.
	autoCreatedQueues = 4
	// maxOverwritten is how many topics a registration may change and still be taken for an auto-creation.
	maxOverwritten = 16
)

// deletedTopics returns the deleted topics after a command. A restore keeps them.
func (done effect) deletedTopics(c command, index uint64, millis int64) deletedTopics {
	if !done.rules.keepsDeletedTopics {
		return done.before.deleted
	}
	var found []*DeletedTopic
	switch c := c.(type) {
	case deleteTopicCommand:
		found = append(found, done.removed(c.Topic, c.forgottenIn(done.before, done.rules)))
	case dropCommand:
		found = done.dropped(c)
	case registerCommand:
		found = done.overwritten(c.r.Broker, millis)
	}
	found = slices.DeleteFunc(found, func(t *DeletedTopic) bool { return len(t.Queues) == 0 })
	for i, t := range found {
		t.index, t.Millis = index, millis
		t.OrderConf, _ = done.before.KV(OrderNamespace, t.Name)
		if done.rules.sharesDeletedTopics {
			broker := t.Queues[0].Broker
			t.cluster = cmp.Or(done.clusterOf(broker, done.before), done.before.StoppedIn(broker))
		}
		if old, had := done.before.deleted.byName.Get(t.Name); had {
			found[i] = t.following(old)
		}
	}
	return done.before.deleted.with(found)
}

// removed returns what the command has removed from a topic's route, and from the lost topics of some groups.
func (done effect) removed(name string, lostBy []string) *DeletedTopic {
	old, next := done.before.Topic(name), done.after.Topic(name)
	t := &DeletedTopic{Name: name, isPartial: next != nil || len(done.after.LostBy(name, "")) > 0}
	queues := make(map[string]DeletedQueues)
	if old != nil {
		t.IsStatic = len(old.Mappings) > 0
		for _, e := range old.Queues {
			isKept := next != nil && next.has(e.Broker)
			if !isKept && !done.before.BrokerGroup(e.Broker).createsItself(name, done.rules) {
				queues[e.Broker] = done.intendedQueues(name, e)
			}
		}
	}
	for _, broker := range lostBy { // the route of a lost topic may have become read-only, or have shrunk
		lost, _ := done.before.lost.Get(broker)
		at, _ := lost.find(name)
		was := lost.topics[at]
		queues[broker] = DeletedQueues{Broker: broker, Settings: was.Declared, Traits: was.Traits}
	}
	t.Queues = sortedQueues(queues)
	return t
}

// intendedQueues returns the settings of a route entry, or those that an unfinished undeletion was about to give it.
func (done effect) intendedQueues(topic string, e *QueueEntry) DeletedQueues {
	if last := done.before.DeletedTopic(topic); last != nil && done.rules.knowsPlaceholders && e.Settings.IsClosed() {
		if original, had := last.on(e.Broker); had {
			return original
		}
	}
	return deletedQueuesOf(e)
}

// deletedQueuesOf takes the permission from the registration, because a wipe is no setting of the topic.
func deletedQueuesOf(e *QueueEntry) DeletedQueues {
	settings := e.lastKnown()
	settings.Read, settings.Write = e.Settings.Read, e.Settings.Write // request 217 does not declare them
	return DeletedQueues{Broker: e.Broker, Settings: settings, Traits: e.Traits}
}

func sortedQueues(byBroker map[string]DeletedQueues) []DeletedQueues {
	queues := make([]DeletedQueues, 0, len(byBroker))
	for _, broker := range slices.Sorted(maps.Keys(byBroker)) {
		queues = append(queues, byBroker[broker])
	}
	return queues
}

// dropped returns the topics that deleteTopicWithBrokerRegistration has removed. Lost topics are remembered as such.
func (done effect) dropped(c dropCommand) (found []*DeletedTopic) {
	if !done.before.settings.DeleteTopicWithBrokerRegistration {
		return nil
	}
	broker, _ := SplitKey(c.Key)
	lost, _ := done.after.lost.Get(broker)
	for _, change := range done.topics {
		if !lost.has(change.old.Name) {
			found = append(found, done.removed(change.old.Name, nil))
		}
	}
	return found
}

// overwritten returns the former settings of topics that a registration has replaced with auto-created ones. Under
// traffic, that happens between the deletion at the broker and request 216. The records count only if one follows.
func (done effect) overwritten(broker string, millis int64) (found []*DeletedTopic) {
	if len(done.topics) > maxOverwritten {
		return nil
	}
	for _, change := range done.topics {
		old, _ := change.old.entryOf(broker, 0)
		next, _ := change.next.entryOf(broker, 0)
		deleted := done.before.DeletedTopic(change.old.Name)
		isRemembered := deleted != nil && millis-deleted.Millis <= copyMillis
		if old == nil || next == nil || isRemembered {
			continue
		}
		if was := deletedQueuesOf(old); deletedQueuesOf(next).isPoorCopyOf(was) {
			found = append(found, &DeletedTopic{
				Name: change.old.Name, Queues: []DeletedQueues{was}, isPartial: true, isSuspected: true,
			})
		}
	}
	return found
}

// isPlain reports whether nothing but the queues tells the topic from an auto-created one.
func (q DeletedQueues) isPlain() bool {
	hasSpecialType := q.Traits.Type.IsSet() && q.Traits.Type != protocol.TypeNormal &&
		q.Traits.Type != protocol.TypeUnspecified
	return !hasSpecialType && q.Traits.Order != protocol.Ordered
}

func (q DeletedQueues) mayBeAutoCreated() bool {
	return q.isPlain() && q.Settings.Read == q.Settings.Write && q.Settings.Read <= autoCreatedQueues
}

func (q DeletedQueues) isPoorCopyOf(original DeletedQueues) bool {
	return q.mayBeAutoCreated() && (!original.isPlain() || q.Settings.Read < original.Settings.Read)
}

// isCopy reports whether q was probably auto-created after this deletion, possibly on another broker.
func (t *DeletedTopic) isCopy(q DeletedQueues) bool {
	if original, had := t.on(q.Broker); had {
		isExactCopy := q.mayBeAutoCreated() && q.Settings == original.Settings
		return isExactCopy || q.isPoorCopyOf(original)
	}
	return !t.isPartial && slices.ContainsFunc(t.Queues, q.isPoorCopyOf)
}

// following combines a deletion with the previous one of the same topic. Auto-created copies do not replace the
// original, because they have to be deleted before it can be brought back.
func (t *DeletedTopic) following(old *DeletedTopic) *DeletedTopic {
	age := t.Millis - old.Millis
	replacesSuspicion := old.isSuspected && age > sameDeletionMillis
	if age > copyMillis || replacesSuspicion {
		return t
	}
	hasOnlyCopies := !slices.ContainsFunc(t.Queues, func(q DeletedQueues) bool { return !old.isCopy(q) })
	next, queues := *t, make(map[string]DeletedQueues)
	if continues := old.isPartial && age <= sameDeletionMillis; continues || hasOnlyCopies {
		for _, q := range old.Queues {
			queues[q.Broker] = q
		}
		next.IsStatic, next.PredatesCopy = t.IsStatic || old.IsStatic, old.PredatesCopy
		next.isPartial = t.isPartial && old.isPartial
		if next.OrderConf == "" {
			next.OrderConf = old.OrderConf
		}
	}
	for _, q := range t.Queues {
		switch original, had := old.on(q.Broker); {
		case had && old.isCopy(q):
			queues[q.Broker], next.PredatesCopy = original, next.PredatesCopy || q.isPoorCopyOf(original)
		case hasOnlyCopies:
			next.PredatesCopy = true
		default:
			queues[q.Broker] = q
		}
	}
	next.Queues = sortedQueues(queues)
	return &next
}
