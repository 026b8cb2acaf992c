//go:build !race

// The tests in this file measure memory. They do not run with the race detector, because it would change the results.

package fsm

import (
	"fmt"
	"io"
	"runtime"
	"testing"

	"namesrv/remoting/protocol"
)

const (
	manyBrokers = 100
	manyTopics  = 10_000
)

// fullTable returns the registration of the broker with number n. It has manyTopics topics.
func fullTable(n int) *Registration {
	r := reg(fmt.Sprintf("broker-%03d", n), 0, fmt.Sprintf("192.0.2.%d:10911", n))
	r.Topics = make([]protocol.TopicConfig, manyTopics)
	for i := range r.Topics {
		r.Topics[i] = protocol.TopicConfig{
			Name:          fmt.Sprintf("orders-of-region-%05d", i*7919%manyTopics),
			ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6, SysFlag: int32(i % 4),
		}
	}
	return r
}

func fill(tb testing.TB, brokers int) *world {
	w := newWorld(tb)
	for n := range brokers {
		w.register(fullTable(n))
	}
	return w
}

func heap() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// TestCommandsCopyListsOnce promises that a command copies a topic with a thousand brokers only once, even if the
// command changes many queues or static mappings of the topic. Every peer applies all commands one after another, so a
// slow command would delay all others.
func TestCommandsCopyListsOnce(t *testing.T) {
	const many = 1000
	w := newWorld(t)
	w.register(reg("small", 0, "A"))
	var queues, repeated []protocol.QueueData
	sameTopic, mapped := reg("small", 0, "A", topics(), version(0, 2, 2)), reg("small", 0, "A", version(0, 2, 2))
	for i := range many {
		name, perm := fmt.Sprint("b", i), int32(i%2*2+4)
		w.register(reg(name, 0, name, topics(), func(r *Registration) { r.Mappings = append(r.Mappings, mapping("popular", name, 1)) }))
		queues = append(queues, protocol.QueueData{BrokerName: name, Perm: 6})
		repeated = append(repeated, protocol.QueueData{BrokerName: "small", Perm: perm})
		sameTopic.Topics = append(sameTopic.Topics, protocol.TopicConfig{Name: "popular", Perm: perm})
		mapped.Mappings = append(mapped.Mappings, mapping("popular", "small", int64(i)))
	}
	w.apply(RegisterTopic("popular", queues))
	for name, command := range map[string]Proposal{
		"many queues of one broker": RegisterTopic("popular", repeated),
		"one topic many times":      RegisterBroker(sameTopic),
		"one mapping many times":    RegisterBroker(mapped),
	} {
		t.Run(name, func(t *testing.T) {
			const limit = 2 << 20 // in bytes; with one copy for each change, the command would allocate more than 8 MB
			var before, after runtime.MemStats
			s, c := w.state(), mustDecode(command)
			runtime.ReadMemStats(&before)
			if _, r := c.apply(s, 1_000_000); !r.Changed {
				t.Fatalf("changed nothing: %+v", r)
			}
			runtime.ReadMemStats(&after)
			if used := after.TotalAlloc - before.TotalAlloc; used > limit {
				t.Errorf("allocated %d bytes, want at most %d", used, limit)
			}
		})
	}
}

func BenchmarkRegister(b *testing.B) {
	w := fill(b, manyBrokers)
	b.Run("unchanged", func(b *testing.B) {
		r, s := fullTable(3), w.state()
		for b.Loop() {
			if _, out := s.Register(r, 1); out.Changed {
				b.Fatal("changed")
			}
		}
	})
	b.Run("one_changed", func(b *testing.B) {
		r, s := fullTable(3), w.state()
		r.Topics[5].Perm = 4
		r.DataVersion.Counter++
		for b.Loop() {
			s.Register(r, 1)
		}
	})
	b.Run("all_changed", func(b *testing.B) {
		r, s := fullTable(3), w.state()
		perms(4)(r)
		r.DataVersion.Counter++
		for b.Loop() {
			s.Register(r, 1)
		}
	})
	b.Run("after_version_gap", func(b *testing.B) {
		r, s := fullTable(3), w.state()
		r.Version, r.Topics[5].Perm = Level, 4
		r.DataVersion.Counter += 2
		short := s.Difference(r, w.index)
		for b.Loop() {
			s.Register(short, 1)
		}
	})
	b.Run("is_outdated", func(b *testing.B) {
		r, s := fullTable(3), w.state()
		r.Topics = r.Topics[:1000]
		perms(4)(r)
		command := RegisterBroker(s.Difference(r, w.index))
		for b.Loop() {
			s.IsStale(command.Encode(Level))
		}
	})
	b.Run("encode", func(b *testing.B) {
		r := fullTable(3)
		size := 0
		for b.Loop() {
			size = len(RegisterBroker(r).Encode(Level))
		}
		b.ReportMetric(float64(size), "bytes")
	})
	b.Run("decode", func(b *testing.B) {
		command := RegisterBroker(fullTable(3))
		for b.Loop() {
			if _, err := Decode(command.Encode(Level)); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkMillion(b *testing.B) {
	w := fill(b, manyBrokers)
	s := w.state()
	b.Run("remove_one", func(b *testing.B) {
		list := []Removal{w.removal(fullTable(3))}
		for b.Loop() {
			removeCommand(list).apply(s, 0)
		}
	})
	b.Run("remove_half", func(b *testing.B) {
		var list []Removal
		for key, l := range s.RegisteredBrokers() {
			if len(list) < manyBrokers/2 {
				list = append(list, Removal{Key: key, LogIndex: l.LogIndex})
			}
		}
		for b.Loop() {
			removeCommand(list).apply(s, 0)
		}
	})
	b.Run("write_snapshot", func(b *testing.B) {
		for b.Loop() {
			if err := s.WriteSnapshot(io.Discard, SnapshotOrigin{}); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("restore_snapshot", func(b *testing.B) {
		for b.Loop() {
			r, wr := io.Pipe()
			go func() { wr.CloseWithError(s.WriteSnapshot(wr, SnapshotOrigin{})) }()
			if err := New().RestoreSnapshot(r); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// TestMappingsOfOtherBrokersAreShared promises that a registration does not copy the static mappings of other brokers. A
// peer compares several registrations with its tables at the same time, and their copies would use up its memory.
func TestMappingsOfOtherBrokersAreShared(t *testing.T) {
	const groups, shared = 100, 100
	static := func(broker string) *Registration {
		r := reg(broker, 0, "A")
		for _, topic := range manyNames(shared) {
			r.Mappings = append(r.Mappings, mapping(topic, broker, 1))
		}
		return r
	}
	s := emptyState()
	for _, broker := range manyNames(groups) {
		s, _ = s.Register(static(broker), 1)
	}
	r := static("other")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s.Register(r, 2)
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / (groups * shared); each > 48 {
		t.Errorf("the registration has allocated %d bytes for each mapping of another broker", each)
	}
}
