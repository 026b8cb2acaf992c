package harness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// redialPause is how long a simulated broker waits after a refused connection.
const redialPause = 100 * time.Millisecond

// Fleet is a group of simulated brokers. Like a real broker, each of them has one connection to each of its name
// servers, repeats its registration there, and reconnects after the connection is lost.
type Fleet struct {
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	renewed atomic.Int64

	mu   sync.Mutex    // guards the field below
	next chan struct{} // RegisterNow closes this channel to wake the waiting brokers; nil if no broker has waited since
}

// Registrations returns registrations for several simulated brokers, which all belong to one RocketMQ cluster. Each
// broker has two topics. The first topic has the name of the broker.
func Registrations(cluster string, count int, timeout time.Duration) []rocketmq.Registration {
	var out []rocketmq.Registration
	for i := range count {
		name := fmt.Sprintf("%s-%d", cluster, i)
		out = append(out, rocketmq.Registration{Cluster: cluster, Broker: name, Addr: fmt.Sprintf("239.9.%d.%d:10911", len(cluster), i+1),
			Topics: []string{name, name + "-more"}, Counter: 1, TimeoutMS: timeout.Milliseconds()})
	}
	return out
}

// NewFleet starts simulated brokers that register at each of the given addresses. They run until [Fleet.Stop] or the
// end of ctx.
func NewFleet(ctx context.Context, brokers []rocketmq.Registration, interval time.Duration, addrs ...string) *Fleet {
	f := &Fleet{}
	ctx, f.cancel = context.WithCancel(ctx)
	for _, b := range brokers {
		for _, addr := range addrs {
			f.wg.Go(func() { f.run(ctx, addr, interval, func() []*rocketmq.Frame { return []*rocketmq.Frame{b.Frame()} }) })
		}
	}
	return f
}

// StartFleet starts simulated brokers like [NewFleet], and waits until each server of the cluster lists all of them.
func StartFleet(t *testing.T, c *Cluster, brokers []rocketmq.Registration, interval time.Duration, addrs ...string) *Fleet {
	t.Helper()
	f := NewFleet(t.Context(), brokers, interval, addrs...)
	t.Cleanup(f.Stop)
	for _, n := range c.Nodes {
		AwaitBrokers(t, n, 20*time.Second, brokers...)
	}
	return f
}

// Stop closes the connections of all brokers without unregistering them.
func (f *Fleet) Stop() {
	f.cancel()
	f.wg.Wait()
}

// Renewed returns how many registrations the servers have acknowledged so far, including the repeated ones of each
// broker.
func (f *Fleet) Renewed() int { return int(f.renewed.Load()) }

// RegisterNow makes the brokers register again immediately. Real brokers do so when their topics or their role change.
func (f *Fleet) RegisterNow() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next != nil {
		close(f.next)
		f.next = nil
	}
}

func (f *Fleet) awaitNext() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next == nil {
		f.next = make(chan struct{})
	}
	return f.next
}

// run connects a simulated broker to one server, and reconnects after the connection is lost. Once per interval, it
// sends the requests that the given function returns, usually one registration. It ends with ctx.
func (f *Fleet) run(ctx context.Context, addr string, interval time.Duration, requests func() []*rocketmq.Frame) {
	for ctx.Err() == nil {
		dialing, cancel := context.WithTimeout(ctx, tryTimeout)
		conn, err := rocketmq.Dial(dialing, addr)
		cancel()
		if err != nil {
			sleep(ctx, redialPause)
			continue
		}
		f.sendRepeatedly(ctx, conn, interval, func() []*rocketmq.Frame {
			frames := requests()
			conn.SetResponding(len(frames) > 0) // a broker that hangs answers no questions either
			return frames
		})
		conn.Close()
	}
}

// sendRepeatedly sends the requests of a simulated broker once per interval, until the connection is lost or ctx ends.
func (f *Fleet) sendRepeatedly(ctx context.Context, conn *rocketmq.Conn, interval time.Duration, requests func() []*rocketmq.Frame) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		next := f.awaitNext() // get the channel before the requests, so that a RegisterNow in between is not missed
		for _, request := range requests() {
			// Wait only a few seconds for a response, because the broker registers again anyway.
			calling, cancel := context.WithTimeout(ctx, tryTimeout)
			err := rocketmq.ErrorOf(conn.Call(calling, request))
			cancel()
			if err == nil {
				f.renewed.Add(1)
			}
			if errors.Is(err, rocketmq.ErrBroken) {
				return
			}
		}
		select {
		case <-tick.C:
		case <-next:
		case <-conn.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// AwaitBrokers waits until a server lists all given brokers.
func AwaitBrokers(t *testing.T, n *Node, limit time.Duration, brokers ...rocketmq.Registration) {
	t.Helper()
	Eventually(t, limit, "all brokers at "+n.ID, func() error { return n.Lists(t.Context(), brokers...) })
}

// Lists returns an error if any of the given brokers is missing in the server's list of all brokers.
func (n *Node) Lists(ctx context.Context, brokers ...rocketmq.Registration) error {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	response, err := rocketmq.Query(ctx, n.Client, rocketmq.ClusterInfo())
	err = rocketmq.ErrorOf(response, err)
	for _, b := range brokers {
		if err == nil {
			err = Contains(response.Body, `"`+b.Addr+`"`)
		}
	}
	return err
}

// AwaitBrokerGone waits until no server lists the broker. It returns the time at which each server removed the broker.
func AwaitBrokerGone(t *testing.T, c *Cluster, b rocketmq.Registration, limit time.Duration) []time.Time {
	t.Helper()
	ctx := Context(t, limit)
	removed, errs := make([]time.Time, len(c.Nodes)), make([]error, len(c.Nodes))
	var wg sync.WaitGroup
	for i, n := range c.Nodes {
		wg.Go(func() { removed[i], errs[i] = awaitGone(ctx, n.Client, b) })
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			t.Fatalf("%s is still at %s: %v", b.Broker, c.Nodes[i].ID, err)
		}
	}
	return removed
}

func awaitGone(ctx context.Context, addr string, b rocketmq.Registration) (removed time.Time, err error) {
	conn, err := rocketmq.Dial(ctx, addr)
	if err != nil {
		return time.Time{}, err
	}
	defer conn.Close()
	err = Poll(ctx, func() error {
		response, err := conn.Call(ctx, rocketmq.RouteOf(b.Topics[0]))
		switch {
		case err != nil:
			return err
		case response.Code != rocketmq.Success && response.Code != rocketmq.TopicNotExist:
			return rocketmq.ErrorOf(response, nil)
		}
		return Lacks(response.Body, `"`+b.Addr+`"`)
	})
	return time.Now(), err
}
