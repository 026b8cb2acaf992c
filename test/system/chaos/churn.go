package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	churnGroups = 6
	churnPause  = 2 * time.Second // longest time between two changes
	// settleLimit is how long the routes may take to become right after the faults. A broker that no running peer has
	// heard gets a further minute.
	settleLimit = 2 * time.Minute
)

// churn contains simulated brokers that come and go. Each one registers at all peers until it dies. Its successor has the
// same name, but another address and one other topic.
type churn struct {
	addrs  []string
	cancel context.CancelFunc // ends the changes
	wg     sync.WaitGroup

	mu    sync.Mutex                // guards the fields below; it is held during a check, so that the brokers stay as they are
	all   []rocketmq.Registration   // all brokers that have ever run, in the order of their starts
	alive map[string]*harness.Fleet // by address
}

// startChurn starts and ends brokers at random. The brokers that are alive run until ctx ends.
func startChurn(ctx context.Context, seed uint64, addrs []string) *churn {
	c := &churn{addrs: addrs, alive: map[string]*harness.Fleet{}}
	changing, cancel := context.WithCancel(ctx)
	c.cancel = cancel
	c.wg.Go(func() {
		rng := rand.New(rand.NewPCG(seed, 3))
		for wait(changing, randomDuration(rng, churnPause)) {
			c.change(ctx, fmt.Sprintf("churn-%d", rng.IntN(churnGroups)), rng.IntN(3) > 0)
		}
	})
	return c
}

// change ends the broker with the given name, if there is one, and may start a successor.
func (c *churn) change(ctx context.Context, name string, successor bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, b := range c.all {
		if fleet := c.alive[b.Addr]; b.Broker == name && fleet != nil {
			fleet.Stop()
			delete(c.alive, b.Addr)
		}
	}
	if !successor {
		return
	}
	n := len(c.all)
	b := rocketmq.Registration{Cluster: "churn", Broker: name, Addr: fmt.Sprintf("239.6.%d.%d:10911", n/250, n%250+1),
		Topics: []string{name, fmt.Sprintf("%s-start-%d", name, n)}, Counter: int64(n + 1), TimeoutMS: liveTimeout.Milliseconds()}
	c.all = append(c.all, b)
	c.alive[b.Addr] = harness.NewFleet(ctx, []rocketmq.Registration{b}, 2*time.Second, c.addrs...)
}

// count returns how many brokers have been started so far.
func (c *churn) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.all)
}

func (c *churn) endChanges() {
	c.cancel()
	c.wg.Wait()
}

func (c *churn) stop() {
	c.endChanges()
	for _, fleet := range c.alive {
		fleet.Stop()
	}
}

// awaitRoutes waits until the given peers route to all brokers that are alive, and list no dead one. Only the dead ones
// among the first brokers, up to the number older, may stay.
func (c *churn) awaitRoutes(ctx context.Context, nodes []*harness.Node, older int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range nodes {
		if err := harness.Poll(ctx, func() error { return c.checkRoutes(ctx, n, older) }); err != nil {
			return fmt.Errorf("the routes at %s are not those of the live brokers: %w", n.ID, err)
		}
	}
	return nil
}

func (c *churn) checkRoutes(ctx context.Context, n *harness.Node, older int) error {
	list, err := rocketmq.Query(ctx, n.Client, rocketmq.ClusterInfo())
	if err := rocketmq.ErrorOf(list, err); err != nil {
		return err
	}
	for i, b := range c.all {
		switch {
		case c.alive[b.Addr] != nil:
			err = routesTo(ctx, n, b)
		case i >= older:
			err = harness.Lacks(list.Body, `"`+b.Addr+`"`)
		}
		if err != nil {
			return fmt.Errorf("%s at %s: %w", b.Broker, b.Addr, err)
		}
	}
	return nil
}

// routesTo returns an error unless the route of each topic of a broker contains its address.
func routesTo(ctx context.Context, n *harness.Node, b rocketmq.Registration) error {
	for _, topic := range b.Topics {
		response, err := rocketmq.Query(ctx, n.Client, rocketmq.RouteOf(topic))
		if err = rocketmq.ErrorOf(response, err); err == nil {
			err = harness.Contains(response.Body, `"`+b.Addr+`"`)
		}
		if err != nil {
			return fmt.Errorf("topic %s: %w", topic, err)
		}
	}
	return nil
}
