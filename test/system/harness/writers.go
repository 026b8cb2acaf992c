package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	writersNamespace = "writers"
	// Pause between writes, which leaves processor time for the servers under test.
	writePause = 20 * time.Millisecond
)

// Writers are clients that write continuously, to one server after the other. After each acknowledged write, they read
// the new value from the next server, which must already return it. Half of the clients write key-value entries. The
// others register brokers, each time with one more queue per topic.
type Writers struct {
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	addrs  []string
	pools  []*Pool
	acks   []time.Time    // times at which writes were acknowledged
	keys   []string       // keys of all acknowledged key-value entries; each entry has its key as the value
	queues map[string]int // number of queues in the last acknowledged registration, by broker name
	reads  int
	stale  []string // descriptions of reads that did not return the acknowledged value

	leaving string // see SetLeaving
}

// StartWriters starts clients that write until [Writers.Stop]. The given number of clients write key-value entries, and
// as many others register brokers.
func StartWriters(t *testing.T, count int, addrs ...string) *Writers {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	w := &Writers{addrs: addrs, cancel: cancel, queues: map[string]int{}}
	for i := range count {
		w.start(ctx, &kvWriter{Writers: w, id: i})
		w.start(ctx, &brokerWriter{Writers: w, id: i})
	}
	t.Cleanup(func() {
		w.Stop()
		for _, p := range w.pools { // close the connections only at the end of the test, because this removes the brokers
			p.Close()
		}
	})
	return w
}

func (w *Writers) start(ctx context.Context, one interface {
	write(ctx context.Context, p *Pool, turn int)
}) {
	p := &Pool{}
	w.pools = append(w.pools, p)
	w.wg.Go(func() {
		for turn := 0; ctx.Err() == nil; turn++ {
			one.write(ctx, p, turn)
			sleep(ctx, writePause)
		}
	})
}

// SetServers replaces the list of servers that the writing clients use.
func (w *Writers) SetServers(addrs ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.addrs = addrs
}

// SetLeaving names the server that is about to be removed. It may return stale routes if its remark says so.
func (w *Writers) SetLeaving(addr string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leaving = addr
}

func (w *Writers) isLeaving(addr string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leaving == addr
}

func (w *Writers) addr(turn int) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.addrs[turn%len(w.addrs)]
}

type kvWriter struct {
	*Writers
	id int
}

func (w *kvWriter) write(ctx context.Context, p *Pool, turn int) {
	key := fmt.Sprintf("w%d-%d", w.id, turn)
	if rocketmq.ErrorOf(p.Call(ctx, w.addr(w.id+turn), rocketmq.PutKV(writersNamespace, key, key))) != nil {
		return
	}
	w.acked(func() { w.keys = append(w.keys, key) })
	response, err := p.Call(ctx, w.addr(w.id+turn+1), rocketmq.GetKV(writersNamespace, key))
	stale := err == nil && (response.Code == rocketmq.QueryNotFound || response.Code == rocketmq.Success && response.Fields["value"] != key)
	w.read(stale, key, response)
}

type brokerWriter struct {
	*Writers
	id       int
	failures int
	last     string // name of the broker whose registration was acknowledged last
}

func (w *brokerWriter) write(ctx context.Context, p *Pool, turn int) {
	name := fmt.Sprintf("writer-%d-%d", w.id, w.failures)
	r := rocketmq.Registration{Cluster: "writers", Broker: name, Addr: fmt.Sprintf("239.8.%d.%d:%d", w.failures%256, w.id+1, 10911+w.failures/256),
		Topics: []string{name, name + "-more"}, Queues: turn + 1, Counter: int64(turn + 1),
		TimeoutMS: 600_000} // a stopped writer is silent, and its broker must outlast the checks
	if rocketmq.ErrorOf(p.Call(ctx, w.addr(w.id+turn), r.Frame())) != nil {
		w.failures++ // the failed registration may still take effect after a later one, so continue with another broker
		return
	}
	w.acked(func() {
		if w.last != name {
			delete(w.queues, w.last) // this broker expires, because nobody renews its registration
		}
		w.last, w.queues[name] = name, turn+1
	})
	next := w.addr(w.id + turn + 1)
	response, err := p.Call(ctx, next, rocketmq.RouteOf(name))
	if err == nil && IsFromIsolatedPeer(response) && w.isLeaving(next) {
		return
	}
	want := fmt.Sprintf(`"readQueueNums":%d,`, turn+1)
	stale := err == nil && (response.Code == rocketmq.TopicNotExist || response.Code == rocketmq.Success && Contains(response.Body, want) != nil)
	w.read(stale, name+" "+want, response)
}

func (w *Writers) acked(remember func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acks = append(w.acks, time.Now())
	remember()
}

func (w *Writers) read(stale bool, what string, response *rocketmq.Frame) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reads++
	if stale {
		w.stale = append(w.stale, fmt.Sprintf("%s: code %d %q %v %.200s", what, response.Code, response.Remark, response.Fields, response.Body))
	}
}

// AwaitAcks waits until the servers have acknowledged the given number of writes in total.
func (w *Writers) AwaitAcks(t *testing.T, count int) {
	t.Helper()
	Eventually(t, time.Minute, "acknowledged writes", func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if len(w.acks) < count {
			return fmt.Errorf("%d of %d", len(w.acks), count)
		}
		return nil
	})
}

// AwaitAck waits until a write is acknowledged. It ignores writes that were acknowledged before the given time.
func (w *Writers) AwaitAck(t *testing.T, after time.Time) {
	t.Helper()
	Eventually(t, 20*time.Second, "an acknowledged write", func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if len(w.acks) == 0 || !w.acks[len(w.acks)-1].After(after) {
			return errors.New("none yet")
		}
		return nil
	})
}

// LongestGap returns the longest time between two acknowledged writes during a period. The arguments are the beginning
// and the length of this period. A gap that is only partly in the period counts with its full length.
func (w *Writers) LongestGap(from time.Time, d time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	var longest time.Duration
	for i, at := range w.acks[:max(len(w.acks)-1, 0)] {
		if next := w.acks[i+1]; next.After(from) && at.Before(from.Add(d)) {
			longest = max(longest, next.Sub(at))
		}
	}
	return longest.Round(time.Millisecond)
}

// Stop ends the clients that write. Their connections stay open until the test ends.
func (w *Writers) Stop() {
	w.cancel()
	w.wg.Wait()
}

// Check stops the clients that write. It fails the test if a read was stale, or if a server lacks an acknowledged
// write.
func (w *Writers) Check(t *testing.T, nodes ...*Node) {
	t.Helper()
	w.Stop()
	t.Logf("%d acknowledged writes, %d read at another server, %d of these reads stale", len(w.acks), w.reads, len(w.stale))
	for _, s := range w.stale {
		t.Errorf("a stale read: %s", s)
	}
	for _, n := range nodes {
		kv := KVList(t, n, writersNamespace)
		lost := slices.DeleteFunc(slices.Clone(w.keys), func(key string) bool { return kv[key] == key })
		if len(lost) > 0 {
			t.Errorf("%s lost %d of %d acknowledged keys: %.300v", n.ID, len(lost), len(w.keys), lost)
		}
		for broker, want := range w.queues {
			if got := Queues(t, n, broker); got < want {
				t.Errorf("%s shows %d queues of %s, but %d were acknowledged", n.ID, got, broker, want)
			}
		}
	}
}
