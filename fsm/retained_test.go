//go:build !race

// The tests in this file measure memory. They do not run with the race detector, because it would change the results.

package fsm

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// checkCounted checks that the function fill leaves at most 2 MiB more in memory than State.Bytes estimates.
func checkCounted(t *testing.T, fill func(w *world)) {
	t.Helper()
	before, w := heap(), newWorld(t)
	fill(w)
	if used, counted := int64(heap()-before), w.state().Bytes(); used > counted+2<<20 {
		t.Errorf("%d bytes of memory count as %d", used, counted)
	}
	runtime.KeepAlive(w)
}

func longNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint(i, strings.Repeat("x", 1000)))
	}
	return names
}

func TestEventsFreeOmittedNames(t *testing.T) {
	checkCounted(t, func(w *world) {
		w.register(fullTable(0))
		for range 25 {
			w.apply(WipeWrite("broker-000"))
			w.apply(AddWrite("broker-000"))
		}
	})
}

// TestTablesFreeReplacedValues fills a node of the tree until it splits, and then changes only the first half.
func TestTablesFreeReplacedValues(t *testing.T) {
	checkCounted(t, func(w *world) {
		for _, keys := range []int{33, 64} {
			put := func(from, to, size int) {
				for i := from; i < to; i++ {
					w.apply(PutKV(fmt.Sprint(keys), fmt.Sprint(100+i), strings.Repeat("v", size)))
				}
			}
			put(0, 10, 1<<20)
			put(10, keys, 1)
			put(0, 10, 1)
		}
	})
}

func TestCacheKeyFreesOldGroups(t *testing.T) {
	var kept []RegistrationCacheKey
	checkCounted(t, func(w *world) {
		for id := range int64(1000) {
			w.register(reg("x", id, fmt.Sprint(id)))
			kept = append(kept, w.state().RegistrationCacheKey("c", "x", fmt.Sprint(id)))
		}
	})
	runtime.KeepAlive(kept)
}

// TestRepeatedTopicNamesAreCounted covers the cases in which each broker has its own copy of the name of a topic.
func TestRepeatedTopicNamesAreCounted(t *testing.T) {
	names := longNames(500)
	for name, register := range map[string]func(w *world, broker string){
		"static topics": func(w *world, broker string) {
			r := reg(broker, 0, "A")
			for _, topic := range names {
				r.Mappings = append(r.Mappings, mapping(topic, broker, 1))
			}
			w.register(r)
		},
		"topics that the last registration lacks": func(w *world, broker string) {
			w.set("deleteTopicWithBrokerRegistration", "true")
			w.register(reg(broker, 0, "A", topics(names...)))
			w.register(reg(broker, 0, "A", version(0, 2, 2)))
		},
		"topics from another host": func(w *world, broker string) {
			w.apply(from("10.0.0.1", RegisterBroker(reg(broker, 0, "A"))))
			w.apply(from("10.0.0.2", RegisterBroker(reg(broker, 0, "A", topics(names...)))))
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkCounted(t, func(w *world) {
				for i := range 15 {
					register(w, fmt.Sprint(i))
				}
				must(0, w.f.RestoreSnapshot(reader(w.snapshot())))
			})
		})
	}
}

func TestPermissionChangesShareTheBrokerName(t *testing.T) {
	checkCounted(t, func(w *world) {
		w.set("maxHistoryBytes", "1")
		for _, broker := range longNames(100) {
			for i := range 50 {
				r := reg(broker, 0, "A", topics(fmt.Sprint(i), "other"))
				r.Topics[0].ReadQueueNums = int32(i)
				w.register(r)
				w.apply(WipeWrite(broker))
			}
		}
	})
}

func TestShrunkListsFreeTheirRoom(t *testing.T) {
	if room := cap(table.NameSet(nil).With(make([]table.NameChange, 100_000))); room > 1 {
		t.Errorf("an empty set has room for %d blocks", room)
	}
	w := newWorld(t)
	var removals []Removal
	for id := range int64(100) {
		w.register(reg("x", id, fmt.Sprint(id)))
		removals = append(removals, Removal{Key: Key("c", "x", fmt.Sprint(id)), LogIndex: w.index})
	}
	w.apply(RemoveBrokers(removals[1:]))
	if room := cap(w.state().BrokerGroup("x").Addrs); room > 2 {
		t.Errorf("a group with one member has room for %d", room)
	}
}

// peakWriter discards its input, and stores the largest size that the heap has during a write.
type peakWriter struct{ bytes int64 }

func (p *peakWriter) Write(b []byte) (int, error) {
	p.bytes = max(p.bytes, int64(heap()))
	runtime.KeepAlive(b)
	return len(b), nil
}

// TestSnapshotOfStaticTopicIsCounted covers tables that consist of one topic, which is a single record in a snapshot.
func TestSnapshotOfStaticTopicIsCounted(t *testing.T) {
	before, w, peak := int64(heap()), newWorld(t), new(peakWriter)
	for i := range 20 {
		r := reg(fmt.Sprint(i), 0, "A")
		m := protocol.QueueMapping{Topic: "t1", BrokerName: r.Broker}
		for id := range int32(30_000) {
			m.CurrIDs = append(m.CurrIDs, protocol.IDPair{Logic: 1<<30 + id, Phys: 1 << 30})
		}
		r.Mappings = append(r.Mappings, m)
		w.register(r)
	}
	must(0, w.state().WriteSnapshot(peak, SnapshotOrigin{}))
	if used, counted := peak.bytes-before, w.state().Bytes(); used > counted {
		t.Errorf("tables that count as %d bytes take %d during a snapshot", counted, used)
	}
}

func TestChangedNamespaceHasOneName(t *testing.T) {
	checkCounted(t, func(w *world) {
		w.set("maxHistoryBytes", "1") // the history has its own limit
		for _, value := range []string{"1", "2"} {
			for i := range 10 {
				w.apply(PutKV(fmt.Sprint(i, strings.Repeat("n", 1<<20)), "k", value))
			}
		}
	})
}
