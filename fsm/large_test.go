//go:build (system || long) && !race

// These tests measure the memory of large tables, which takes too long for the first tier. "scripts/test large" runs
// them. The race detector would change the results.

package fsm

import (
	"fmt"
	"io"
	"runtime"
	"testing"

	"namesrv/remoting/protocol"
)

func TestMillionQueueEntriesStaySmall(t *testing.T) {
	before := heap()
	w := fill(t, manyBrokers)
	after := heap()
	if got := w.state().Counts().QueueEntries; got != manyBrokers*manyTopics {
		t.Fatalf("%d queue entries", got)
	}
	// Without shared lists of queue entries and shared blocks of names, it would be ten times as much.
	const limit = 4 << 20
	if used := after - before; used > limit {
		t.Errorf("%d MiB for a million queue entries, want less than %d", used>>20, limit>>20)
	} else {
		t.Logf("%d MiB", used>>20)
	}
	checkSharing(t, w.state())
	if r := must(NewRestore(w.state())); r.RoutesLeftOut || len(r.snapshot) > 300_000 {
		t.Errorf("a restore of a million queue entries takes %d bytes of the log", len(r.snapshot))
	}

	restored := New()
	r, wr := io.Pipe()
	go func() { wr.CloseWithError(w.state().WriteSnapshot(wr, SnapshotOrigin{})) }()
	if err := restored.RestoreSnapshot(r); err != nil {
		t.Fatal(err)
	}
	checkSharing(t, restored.State())
}

// checkSharing checks that topics with equal settings on all brokers share one list of queue entries in memory. In
// these tests, the topics have only four different settings.
func checkSharing(t *testing.T, s *State) {
	t.Helper()
	entries, lists := make(map[*QueueEntry]bool), make(map[**QueueEntry]bool)
	for topic := range s.Topics() {
		lists[&topic.Queues[0]] = true
		for _, e := range topic.Queues {
			entries[e] = true
		}
	}
	if len(lists) > 4 || len(entries) > 4*manyBrokers {
		t.Errorf("%d lists with %d queue entries in memory, want at most 4 with %d",
			len(lists), len(entries), 4*manyBrokers)
	}
}

// TestMillionTopicsFitTheContainer checks that the tables take less than 200 MiB when each of 100 brokers has 10,000
// topics of its own. A peer with these tables then fits into a container with 1 GiB.
func TestMillionTopicsFitTheContainer(t *testing.T) {
	before := heap()
	w := newWorld(t)
	for n := range manyBrokers {
		r := fullTable(n)
		for i := range r.Topics {
			r.Topics[i].Name += fmt.Sprintf("-of-broker-%03d", n)
		}
		w.register(r)
	}
	after := heap()
	if got := w.state().Counts().Topics; got != manyBrokers*manyTopics {
		t.Fatalf("%d topics", got)
	}
	const limit = 200 << 20
	if used := after - before; used > limit {
		t.Errorf("%d MiB for a million topics, want less than %d", used>>20, limit>>20)
	} else {
		t.Logf("%d MiB", used>>20)
	}
}

// TestSizeCoversMemory checks that tables with very many small entries take no more memory than
// State.Bytes estimates.
func TestSizeCoversMemory(t *testing.T) {
	const many = 50_000
	pairs := make(map[string]string, many)
	for i := range many {
		pairs[fmt.Sprint(i)] = "v"
	}
	tests := map[string]func(w *world){
		"values": func(w *world) { w.apply(Init(nil, map[string]map[string]string{"n": pairs}, "", nil)) },
		"namespaces": func(w *world) {
			for key := range pairs {
				w.apply(PutKV(key, "", ""))
			}
		},
		"brokers": func(w *world) {
			for key := range pairs {
				w.register(reg(key, 0, key, topics()))
			}
		},
		"topics with different settings": func(w *world) {
			r := reg("x", 0, "A", topics())
			for key := range pairs {
				r.Topics = append(r.Topics, protocol.TopicConfig{Name: key, Perm: int32(len(r.Topics))})
			}
			w.register(r)
		},
		"static topics": func(w *world) {
			r := reg("x", 0, "A")
			for key := range pairs {
				r.Mappings = append(r.Mappings, mapping(key, "x", 1))
			}
			w.register(r)
		},
	}
	for name, fill := range tests {
		t.Run(name, func(t *testing.T) {
			before := heap()
			w := newWorld(t)
			w.set("maxHistoryBytes", "1") // the history has its own limit
			fill(w)
			used, counted := int64(heap()-before), w.state().Bytes()
			if t.Logf("%d bytes each, counted as %d", used/many, counted/many); used > counted {
				t.Errorf("%d bytes of memory count as %d", used, counted)
			}
			runtime.KeepAlive(w)
		})
	}
	runtime.KeepAlive(pairs)
}

func TestBrokersAreCounted(t *testing.T) {
	t.Run("long names", func(t *testing.T) {
		checkCounted(t, func(w *world) {
			w.set("maxHistoryBytes", "1")
			for _, name := range longNames(200) {
				for i := range int64(60) {
					w.register(reg(name, i/2, fmt.Sprint(i/2), version(0, 1, i)))
				}
			}
		})
	})
	t.Run("queue entries of deleted topics", func(t *testing.T) {
		checkCounted(t, func(w *world) {
			w.set("maxHistoryBytes", "1")
			r := reg("x", 0, "A", topics(manyNames(maxShared)...))
			for i := range r.Topics {
				r.Topics[i].Perm = int32(i)
			}
			for i := range 1000 {
				r.Broker = fmt.Sprint(i)
				w.register(r)
			}
			for _, topic := range r.Topics {
				w.apply(DeleteTopic(topic.Name, ""))
			}
		})
	})
}

// heapAtEnd is an empty reader that stores the size of the heap when it is read.
type heapAtEnd struct{ bytes int64 }

func (h *heapAtEnd) Read([]byte) (int, error) {
	h.bytes = int64(heap())
	return 0, io.EOF
}

// TestRestoreOfUnequalQueuesNeedsLittleMemory covers tables in which no topics can share their queue entries.
func TestRestoreOfUnequalQueuesNeedsLittleMemory(t *testing.T) {
	w := newWorld(t)
	r := reg("x", 0, "A", topics(manyNames(8000)...))
	for i := range r.Topics {
		r.Topics[i].ReadQueueNums, r.Topics[i].WriteQueueNums, r.Topics[i].Perm = int32(-i), -1, -1
	}
	for i := range 30 {
		r.Broker = fmt.Sprint(i)
		w.register(r)
	}
	saved := w.snapshot()
	before, end := int64(heap()), new(heapAtEnd)
	must(0, w.f.RestoreSnapshot(io.MultiReader(reader(saved), end)))
	if used, counted := end.bytes-before, w.state().Bytes(); used > counted*3/2 {
		t.Errorf("restoring tables of %d bytes takes %d", counted, used)
	}
	runtime.KeepAlive(saved)
}
