package eventlog

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/fsm/history"
	"namesrv/internal/testutil/seed"
)

var small = Limits{Bytes: 200 * eventBytes, AddressDays: 30, SharesByBroker: true}

func TestSharesSmallerThanAnEventKeepTheNewest(t *testing.T) {
	var l Log
	for i := range 1000 {
		l = l.With(small, &history.Event{Index: l.Last() + 1, Kind: history.KV, Host: fmt.Sprint("pod-", i)})
		if isFull := l.Dropped() > 0; isFull && (l.bytes < small.Bytes*3/4 || l.bytes > small.Bytes) {
			t.Fatalf("after %d events, the log takes %d of %d bytes", i+1, l.bytes, small.Bytes)
		}
	}
	if got := len(l.After(900)); got != 100 {
		t.Errorf("the log has %d of the last 100 events", got)
	}
}

func TestTopicChangesCannotDisplaceADrain(t *testing.T) {
	l := new(Log).With(small, &history.Event{Index: 1, Kind: history.Drain, Broker: "a", Host: "operator"})
	for range 1000 {
		l = l.With(small, &history.Event{Index: l.Last() + 1, Kind: history.Topic, Broker: "a", Host: "broker"})
	}
	if first := l.All()[0]; first.Kind != history.Drain {
		t.Errorf("the oldest event is %+v", first)
	}
}

// A peer that has loaded a snapshot must evict the same events as the others, also after the feature level has risen.
func TestRestoredLogEvictsTheSameEvents(t *testing.T) {
	random, limits := seed.Rand(t), small
	pick := func(names ...string) string { return names[random.IntN(len(names))] }
	var running, restored Log
	for i := range 2000 {
		limits.SharesByBroker = i >= 1000
		e := &history.Event{
			Index: uint64(i + 1), Kind: pick(history.Topic, history.Broker), Host: pick("x", "y"), Broker: pick("", "a", "a"),
		}
		running = running.With(limits, e)
		restored = Restored(restored.All(), restored.Dropped()).With(limits, e)
		if !slices.Equal(running.All(), restored.All()) {
			t.Fatalf("the logs differ after event %d", e.Index)
		}
	}
}
