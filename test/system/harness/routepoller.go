package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const routePollInterval = 10 * time.Millisecond

// RoutePoller is a client that continuously asks for the route of a topic. It behaves like a RocketMQ client with a
// list of name servers: it keeps asking the same server, and changes to the next one when a request fails.
type RoutePoller struct {
	topic, want string // topic name, and a text that the correct route contains
	addrs       []string
	pool        Pool
	next        int // index in addrs of the server to ask next

	cancel context.CancelFunc
	wg     sync.WaitGroup

	// The goroutine that sends the requests changes the fields below without a mutex. Other goroutines must call
	// RoutePoller.stop before they read these fields.
	polls    int
	failures []error // queries that failed at every server
	wrong    []error // answers that denied the topic or lacked the wanted text
	longest  time.Duration
	retries  int // number of requests that were repeated at another server because of an error
}

// StartRoutePoller starts a client that continuously asks for the route of a topic. If the caller wants it, the client
// sends each request to the next server. Otherwise, it uses one server until that server fails.
func StartRoutePoller(t *testing.T, topic, want string, rotate bool, addrs ...string) *RoutePoller {
	t.Helper()
	p := &RoutePoller{topic: topic, want: want, addrs: addrs}
	p.start(t, routePollInterval, rotate)
	return p
}

// PollEach starts one client for each server, which knows no other server. It asks for the route of a broker's first
// topic twice a second, and waits 3 s for the response, like a Java client. The returned function stops the clients. It
// fails the test if a server gave a wrong response, or if more than one query failed at a server.
func PollEach(t *testing.T, broker rocketmq.Registration, nodes ...*Node) (check func()) {
	pollers := make([]*RoutePoller, len(nodes))
	for i, n := range nodes {
		pollers[i] = &RoutePoller{topic: broker.Topics[0], want: broker.Addr, addrs: []string{n.Client}}
		pollers[i].start(t, 500*time.Millisecond, false)
	}
	return func() {
		t.Helper()
		for i, p := range pollers {
			p.check(t, nodes[i].ID, 1)
		}
	}
}

func (p *RoutePoller) start(t *testing.T, interval time.Duration, rotate bool) {
	ctx, cancel := context.WithCancel(t.Context())
	p.cancel = cancel
	p.wg.Go(func() {
		defer p.pool.Close()
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			p.poll(context.WithoutCancel(ctx)) // check the response to the current request even if ctx ends meanwhile
			if rotate {
				p.next++
			}
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	})
	t.Cleanup(p.stop)
}

func (p *RoutePoller) stop() {
	p.cancel()
	p.wg.Wait()
}

// poll requests the route of the topic from one server after the other, until one returns it. It asks each server at
// most once.
func (p *RoutePoller) poll(ctx context.Context) {
	began := time.Now()
	var errs []error
	for range p.addrs {
		err := p.query(ctx, p.addrs[p.next%len(p.addrs)])
		if err == nil {
			break
		}
		errs = append(errs, err)
		p.next++
		p.retries++
	}
	p.polls++
	p.longest = max(p.longest, time.Since(began))
	if len(errs) == len(p.addrs) {
		p.failures = append(p.failures, errors.Join(errs...))
	}
}

func (p *RoutePoller) query(ctx context.Context, addr string) error {
	response, err := p.pool.Call(ctx, addr, rocketmq.RouteOf(p.topic))
	if err != nil {
		return fmt.Errorf("%s: %w", addr, err)
	}
	if response.Code == rocketmq.Success && bytes.Contains(response.Body, []byte(p.want)) {
		return nil
	}
	err = fmt.Errorf("%s: code %d %s: %.200s", addr, response.Code, response.Remark, response.Body)
	// A wrong response fails the test. Other errors are allowed if another server returns the route.
	if response.Code == rocketmq.Success || response.Code == rocketmq.TopicNotExist {
		p.wrong = append(p.wrong, err)
	}
	return err
}

// Check stops the client. It fails the test if a server gave a wrong response, or if one of the queries failed at every
// server.
func (p *RoutePoller) Check(t *testing.T, what string) {
	t.Helper()
	p.check(t, what, 0)
}

func (p *RoutePoller) check(t *testing.T, what string, allowedFailures int) {
	t.Helper()
	p.stop()
	t.Logf("%s: %d polls of the route, %d failures, %d retries at another server, the longest poll took %v",
		what, p.polls, len(p.failures), p.retries, p.longest.Round(time.Millisecond))
	errs := p.wrong
	if len(p.failures) > allowedFailures {
		errs = append(errs, p.failures...)
	} else if len(p.failures) > 0 {
		t.Log(errors.Join(p.failures...))
	}
	for _, err := range errs[:min(len(errs), 5)] {
		t.Error(err)
	}
	if p.polls == 0 {
		t.Error("the route was never polled")
	}
}
