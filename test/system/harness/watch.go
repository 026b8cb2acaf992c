package harness

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	watchInterval = 20 * time.Millisecond // time between two requests of WatchBrokers to one server
	// Time limit of one request. It is long, because a follower without a leader waits for a new one before it
	// answers.
	watchTimeout = 5 * time.Second
	keptMisses   = 20
)

// Watch continuously asks servers for the routes of brokers and for the list of all brokers. It counts the responses in
// which a broker is missing.
type Watch struct {
	began time.Time
	wg    sync.WaitGroup

	mu   sync.Mutex // guards the field below
	seen Seen
}

// Seen counts the responses that a [Watch] received.
type Seen struct {
	Good         int             // number of responses that contained the broker
	Refused      int             // number of responses with an error code that says nothing about brokers
	Unresponsive int             // number of requests without a response, and of failed attempts to connect
	Missed       int             // number of responses that lacked a broker, or denied that its topic exists
	Misses       []string        // descriptions of the first responses that lacked a broker
	Took         []time.Duration // response times of the responses that contained the broker
}

// String describes the counted answers in one line.
func (s Seen) String() string {
	took := slices.Sorted(slices.Values(s.Took))
	quantile := func(part, of int) time.Duration {
		if len(took) == 0 {
			return 0
		}
		return took[len(took)*part/of].Round(10 * time.Microsecond)
	}
	return fmt.Sprintf("%d good answers (median %v, 99 %% within %v), %d without the broker, %d refused, %d requests without an answer",
		s.Good, quantile(1, 2), quantile(99, 100), s.Missed, s.Refused, s.Unresponsive)
}

// NewWatch starts a [Watch] of the given brokers, which must already be registered. It sends one request per interval
// to each server until ctx ends.
func NewWatch(ctx context.Context, brokers []rocketmq.Registration, interval time.Duration, addrs ...string) *Watch {
	w := &Watch{began: time.Now()}
	for _, addr := range addrs {
		w.wg.Go(func() { w.run(ctx, brokers, interval, addr) })
	}
	return w
}

// WatchBrokers continuously requests the routes of the given brokers and the list of all brokers from each server. The
// returned function stops these requests, and fails the test if a broker was missing in any response.
func WatchBrokers(t *testing.T, brokers []rocketmq.Registration, addrs ...string) (check func() Seen) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	w := NewWatch(ctx, brokers, watchInterval, addrs...)
	t.Cleanup(func() { cancel(); w.Wait() })
	return func() Seen {
		t.Helper()
		Eventually(t, watchTimeout, "an answer about the brokers", func() error { // a short fault can end before the first one
			if seen := w.Seen(); seen.Good+len(seen.Misses) == 0 {
				return fmt.Errorf("%v", seen)
			}
			return nil
		})
		cancel()
		seen := w.Wait()
		t.Log(seen)
		for _, miss := range seen.Misses {
			t.Error(miss)
		}
		if seen.Good == 0 {
			t.Error("no request for the brokers was answered")
		}
		return seen
	}
}

// Wait waits for the last responses and returns how many answers were right and wrong. Cancel the context of [NewWatch]
// before you call Wait.
func (w *Watch) Wait() Seen {
	w.wg.Wait()
	return w.Seen()
}

// Seen returns how many answers were right and wrong so far.
func (w *Watch) Seen() Seen {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.seen
	s.Misses, s.Took = slices.Clone(s.Misses), slices.Clone(s.Took)
	return s
}

func (w *Watch) run(ctx context.Context, brokers []rocketmq.Registration, interval time.Duration, addr string) {
	p := &Pool{Timeout: watchTimeout}
	defer p.Close()
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for turn := 0; ctx.Err() == nil; turn++ {
		w.query(ctx, p, addr, brokers, turn%(len(brokers)+1))
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// query sends one request to a server and checks the response. It requests the route of the broker with the given index. If
// the index is len(brokers), it requests the list of all brokers instead.
func (w *Watch) query(ctx context.Context, p *Pool, addr string, brokers []rocketmq.Registration, index int) {
	request, want := rocketmq.ClusterInfo(), brokers
	if index < len(brokers) {
		request, want = rocketmq.RouteOf(brokers[index].Topics[0]), brokers[index:index+1]
	}
	sent := time.Now()
	response, err := p.Call(ctx, addr, request)
	if ctx.Err() != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err != nil:
		w.seen.Unresponsive++
		return
	case response.Code != rocketmq.Success && response.Code != rocketmq.TopicNotExist:
		w.seen.Refused++
		return
	}
	for _, b := range want {
		if !bytes.Contains(response.Body, []byte(`"`+b.Addr+`"`)) {
			if w.seen.Missed++; len(w.seen.Misses) < keptMisses {
				w.seen.Misses = append(w.seen.Misses, fmt.Sprintf("%v after the start of the watch, %s answered without %s (code %d %s): %.300s",
					Since(w.began), addr, b.Broker, response.Code, response.Remark, response.Body))
			}
			return
		}
	}
	w.seen.Good++
	w.seen.Took = append(w.seen.Took, time.Since(sent))
}
