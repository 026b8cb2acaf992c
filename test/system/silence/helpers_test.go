//go:build system || long

package silence

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const metricQueries = "namesrv_broker_questions_total"

// link is the connection of a simulated broker to one peer. Unlike a [harness.Fleet], it never reconnects.
type link struct {
	conn  *rocketmq.Conn
	muted atomic.Bool
}

// simulated is a broker with the default timeout that registers at every peer, and answers questions.
type simulated struct {
	rocketmq.Registration
	port  *harness.BrokerPort
	links map[*harness.Node]*link
}

// simulate starts brokers that register once per period, and waits until all peers list them.
func simulate(t *testing.T, c *harness.Cluster, period time.Duration, brokers ...rocketmq.Registration) (all []*simulated) {
	t.Helper()
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	for _, r := range brokers {
		port := harness.StartBrokerPort(t, r.Broker)
		r.Addr = port.Addr
		b := &simulated{r, port, make(map[*harness.Node]*link)}
		for _, n := range c.Nodes {
			l := &link{conn: harness.Dial(t, n.Client)}
			l.conn.SetResponding(true)
			b.links[n] = l
			wg.Go(func() { l.register(t.Context(), r, period) })
		}
		all = append(all, b)
	}
	for _, b := range all {
		for _, n := range c.Nodes {
			harness.AwaitBrokers(t, n, 20*time.Second, b.Registration)
		}
	}
	return all
}

// register sends a registration once per period unless the link is muted. It does not wait for a paused peer for longer
// than a period.
func (l *link) register(ctx context.Context, r rocketmq.Registration, period time.Duration) {
	for ctx.Err() == nil {
		turn, cancel := context.WithTimeout(ctx, period)
		if !l.muted.Load() {
			_, _ = l.conn.Call(turn, r.Frame()) // the tests check the routes instead
		}
		<-turn.Done()
		cancel()
	}
}

// setMuted stops or resumes all frames from the broker to the given peers. The connections stay open.
func (b *simulated) setMuted(muted bool, peers ...*harness.Node) {
	for _, n := range peers {
		b.links[n].muted.Store(muted)
		b.links[n].conn.SetResponding(!muted)
	}
}

// ignoreQueries turns the broker into a program that only registers.
func (b *simulated) ignoreQueries() {
	for _, l := range b.links {
		l.conn.SetResponding(false)
	}
}

// watch is like [harness.WatchBrokers], with few enough requests to run for minutes beside other tests.
func watch(t *testing.T, c *harness.Cluster, brokers ...rocketmq.Registration) (check func()) {
	ctx, cancel := context.WithCancel(t.Context())
	w := harness.NewWatch(ctx, brokers, 200*time.Millisecond, c.Clients()...)
	t.Cleanup(func() { cancel(); w.Wait() })
	return func() {
		t.Helper()
		cancel()
		if seen := w.Wait(); seen.Missed > 0 || seen.Good == 0 {
			t.Errorf("%v: %q", seen, seen.Misses)
		}
	}
}

func setQueryAfter(t *testing.T, c *harness.Cluster, d time.Duration) {
	t.Helper()
	harness.MustCommand(t, c.Nodes[0], "config", "set", fmt.Sprint("askSilentBrokerAfterMillis=", d.Milliseconds()))
}

// checkQueried fails the test unless each of the peers has asked a broker.
func checkQueried(t *testing.T, peers ...*harness.Node) {
	t.Helper()
	for _, n := range peers {
		if harness.Metric(t, n, metricQueries) == 0 {
			t.Errorf("%s has asked no broker", n.ID)
		}
	}
}

// checkNotQueried fails the test if one of the peers has asked a broker.
func checkNotQueried(t *testing.T, peers ...*harness.Node) {
	t.Helper()
	for _, n := range peers {
		if count := harness.Metric(t, n, metricQueries); count != 0 {
			t.Errorf("%s has asked %v questions, want none", n.ID, count)
		}
	}
}

// checkGone waits until none of the peers lists the broker. It fails the test if that takes longer than the limit.
func checkGone(t *testing.T, b rocketmq.Registration, since time.Time, limit time.Duration, peers ...*harness.Node) {
	t.Helper()
	var pool harness.Pool // reconnects, because a peer without a leader closes the connections of clients
	defer pool.Close()
	tick := time.NewTicker(100 * time.Millisecond) // faster requests would slow down the peers of all clusters of a test
	defer tick.Stop()
	for _, n := range peers {
		harness.Eventually(t, limit+time.Minute, b.Broker+" is gone at "+n.ID, func() error {
			<-tick.C
			response, err := pool.Call(t.Context(), n.Client, rocketmq.RouteOf(b.Topics[0]))
			if err != nil || response.Code != rocketmq.Success && response.Code != rocketmq.TopicNotExist {
				return rocketmq.ErrorOf(response, err)
			}
			return harness.Lacks(response.Body, `"`+b.Addr+`"`)
		})
	}
	checkTook(t, b.Broker+" is gone", since, limit)
}

// checkBack waits until all peers list the brokers. It fails the test if that takes longer than two seconds.
func checkBack(t *testing.T, c *harness.Cluster, since time.Time, brokers ...rocketmq.Registration) {
	t.Helper()
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, time.Minute, brokers...)
	}
	checkTook(t, "back in the routes", since, 2*time.Second)
}

func checkTook(t *testing.T, what string, since time.Time, limit time.Duration) {
	t.Helper()
	took := harness.Since(since)
	t.Logf("%s after %v", what, took)
	if took > limit {
		t.Errorf("%s only after %v, want at most %v", what, took, limit)
	}
}
