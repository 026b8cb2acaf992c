package fleet

import (
	"iter"

	"namesrv/fsm"
)

// Difference is what the clients of a topic notice when one version of the tables replaces another.
type Difference struct {
	Send, Read Loss

	// The producers' queue list changes, so new messages can overtake older ones with the same key. If either list is
	// empty, sends fail instead of going to another queue.
	MovesKeys bool
}

// Loss says whether sending or reading gets worse. It is zero if not.
type Loss struct {
	IsWorse bool
	Left    Extent // Some or None
}

// Differences returns those of some topics that have a route before, and whose clients notice a difference after.
func Differences(before, after *Model, topics []string) iter.Seq2[*fsm.Topic, Difference] {
	return func(yield func(*fsm.Topic, Difference) bool) {
		for _, name := range topics {
			t, changed := before.state.Topic(name), after.state.Topic(name)
			if t == nil || len(t.Queues) == 0 {
				continue
			}
			if changed == nil {
				changed = &fsm.Topic{Name: name}
			}
			d := differenceOf(before.outline(t), after.outline(changed))
			if d != (Difference{}) && !yield(t, d) {
				return
			}
		}
	}
}

func differenceOf(before, after outline) Difference {
	hasQueues := before.targets != 0 && after.targets != 0
	return Difference{
		Send:      lossOf(before.Send.Extent, after.Send.Extent, after.failingSends > before.failingSends),
		Read:      lossOf(before.Read.Extent, after.Read.Extent, after.failingReads > before.failingReads),
		MovesKeys: hasQueues && before.targets != after.targets,
	}
}

func lossOf(before, after Extent, moreQueuesFail bool) Loss {
	partialFailureGrows := before == Some && after == Some && moreQueuesFail
	if after < before || partialFailureGrows {
		return Loss{IsWorse: true, Left: after}
	}
	return Loss{}
}
