//go:build system || long

package isolated

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	period      = 500 * time.Millisecond // time between two registrations
	followLimit = 5 * time.Second        // how soon a peer that is isolated must show a change
	longTimeout = 2 * time.Minute        // timeout of a broker that no test waits for
)

// start starts a simulated broker that registers at the given peers.
func start(t *testing.T, b rocketmq.Registration, at ...*harness.Node) *harness.Fleet {
	f := harness.NewFleet(t.Context(), []rocketmq.Registration{b}, period, (&harness.Cluster{Nodes: at}).Clients()...)
	t.Cleanup(f.Stop)
	return f
}

// startAll starts simulated brokers that register at all peers, and waits until these list them.
func startAll(t *testing.T, c *harness.Cluster, brokers ...rocketmq.Registration) map[string]*harness.Fleet {
	t.Helper()
	running := map[string]*harness.Fleet{}
	for _, b := range brokers {
		running[b.Addr] = start(t, b, c.Nodes...)
	}
	for _, n := range c.Nodes {
		harness.AwaitBrokers(t, n, 20*time.Second, brokers...)
	}
	for _, f := range running {
		awaitRenewals(t, f, len(c.Nodes)) // a peer can list a broker before it has heard it
	}
	return running
}

// awaitRenewals waits until the given number of further registrations have been answered.
func awaitRenewals(t *testing.T, f *harness.Fleet, count int) {
	t.Helper()
	want := f.Renewed() + count
	harness.Eventually(t, 20*time.Second, "further registrations", func() error {
		if f.Renewed() < want {
			return errors.New("too few were answered")
		}
		return nil
	})
}

// kill ends a broker that reaches only one peer, between two of its registrations. A broker that closes its connection
// while it waits for a response, or soon after a late one, keeps its timeout. Answers are late while a peer becomes alone.
func kill(t *testing.T, f *harness.Fleet) {
	t.Helper()
	awaitRenewals(t, f, 8) // the one that has waited, the one that was due meanwhile, and six on time
	f.Stop()
}

// moved returns a broker after a restart with another address.
func moved(b rocketmq.Registration) rocketmq.Registration {
	b.Addr, b.LaterMS = strings.Replace(b.Addr, "239.9.", "239.8.", 1), b.LaterMS+1000
	return b
}

// withTopic returns a broker after the creation of a topic.
func withTopic(b rocketmq.Registration, topic string) rocketmq.Registration {
	b.Topics, b.Counter = append(slices.Clone(b.Topics), topic), b.Counter+1
	return b
}

func awaitIsolated(t *testing.T, n *harness.Node) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, n.ID+" is alone", func() error { return isIsolated(t, n) })
}

func isIsolated(t *testing.T, n *harness.Node) error {
	if isolated, err := n.Metric(t.Context(), "namesrv_alone"); isolated != 1 {
		return errors.Join(err, errors.New("the gauge is not 1"))
	}
	return nil
}

// awaitConfirmed waits until the route of a topic no longer comes from a copy.
func awaitConfirmed(t *testing.T, n *harness.Node, topic string) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, n.ID+" has dropped its copy", func() error {
		response, err := harness.Try(t, n.Client, rocketmq.RouteOf(topic))
		if err == nil && harness.IsFromIsolatedPeer(response) {
			return errors.New(response.Remark)
		}
		return err
	})
}

// expectation says what the response to a request must contain, and what it must lack.
type expectation struct {
	request    func() *rocketmq.Frame
	has, lacks string // "" demands nothing
}

func routed(topic string, b rocketmq.Registration) expectation {
	return expectation{request: func() *rocketmq.Frame { return rocketmq.RouteOf(topic) }, has: `"` + b.Addr + `"`}
}

func gone(b rocketmq.Registration) expectation {
	return expectation{request: rocketmq.ClusterInfo, lacks: `"` + b.Addr + `"`}
}

func (e expectation) without(b rocketmq.Registration) expectation {
	e.lacks = `"` + b.Addr + `"`
	return e
}

func (e expectation) check(ctx context.Context, pool *harness.Pool, n *harness.Node) error {
	request := e.request()
	response, err := pool.Call(ctx, n.Client, request)
	if errors.Is(err, rocketmq.ErrBroken) { // a peer that is isolated sends its clients on
		response, err = pool.Call(ctx, n.Client, request)
	}
	if err = rocketmq.ErrorOf(response, err); err == nil {
		err = harness.Contains(response.Body, e.has)
	}
	if err == nil && e.lacks != "" {
		err = harness.Lacks(response.Body, e.lacks)
	}
	if err != nil {
		return fmt.Errorf("request %d %v at %s: %w", request.Code, request.Fields, n.ID, err)
	}
	return nil
}

// await waits until a peer meets the expectations, and logs how long that took.
func await(t *testing.T, n *harness.Node, limit time.Duration, what string, want ...expectation) {
	t.Helper()
	var pool harness.Pool
	defer pool.Close()
	began := time.Now()
	harness.Eventually(t, limit, what, func() (err error) {
		for _, e := range want {
			err = errors.Join(err, e.check(t.Context(), &pool, n))
		}
		return err
	})
	if took := harness.Since(began); took > limit {
		t.Errorf("%s: only after %v, want at most %v", what, took, limit)
	}
	t.Logf("%s: at %s after %v", what, n.ID, harness.Since(began))
}

// keepChecking fails the test if a peer ceases to meet the expectations before the returned function is called.
func keepChecking(t *testing.T, n *harness.Node, want ...expectation) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		pool := harness.Pool{Timeout: 10 * time.Second}
		defer pool.Close()
		for ctx.Err() == nil {
			for _, e := range want {
				if err := e.check(context.WithoutCancel(ctx), &pool, n); err != nil {
					t.Errorf("at %s: %v", time.Now().Format(time.TimeOnly+".000"), err)
					return
				}
			}
			harness.Sleep(t, 20*time.Millisecond)
		}
	})
	stop = func() { cancel(); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

// checkAgreement waits until all peers give the same routes, and have the same checksum.
func checkAgreement(t *testing.T, c *harness.Cluster, limit time.Duration, topics ...string) {
	t.Helper()
	began := time.Now()
	harness.Eventually(t, limit, "the same routes at all peers", func() (err error) {
		for _, f := range harness.ReadRequests(topics) {
			err = errors.Join(err, rocketmq.ErrorOf(harness.SameResponse(t.Context(), c.Clients(), f)))
		}
		return err
	})
	t.Logf("all peers give the same routes after %v", harness.Since(began))
	if _, err := c.SameTables(t.Context()); err != nil {
		t.Error(err)
	}
}

// dialAsBroker returns a connection that answers the questions of a peer, like that of a real broker.
func dialAsBroker(t *testing.T, n *harness.Node) *rocketmq.Conn {
	conn := harness.Dial(t, n.Client)
	conn.SetResponding(true)
	return conn
}
