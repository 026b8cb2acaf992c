package brokerauth

import (
	"context"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/remoting/protocol"
)

const (
	probeInterval = 5 * time.Second // time between two searches for brokers that need a probe
	probeRetry    = time.Minute     // time between two probes of a broker that has refused the key, or has not answered
	maxProbes     = 8               // probes at the same time
)

// keyCheck is the latest request with which this peer has tried its key at a broker.
type keyCheck struct {
	secret    string
	at        time.Time
	responded bool
}

// Run tries the key at brokers until ctx ends, so that a refusal shows before an election needs the broker. Each broker
// in controller mode gets one request that changes nothing, and another one when the secret changes. A broker that has
// refused the key is asked again each minute, so that a repair shows.
func (c *Client) Run(ctx context.Context) {
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	probes := make(map[string]*keyCheck)
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			c.probeAll(ctx, probes, now)
		}
	}
}

// probeAll forgets the brokers that have left the tables, and sends the probes that are due.
func (c *Client) probeAll(ctx context.Context, probes map[string]*keyCheck, now time.Time) {
	elected := c.registered()
	maps.DeleteFunc(probes, func(addr string, _ *keyCheck) bool { _, found := elected[addr]; return !found })
	refusing, secret := c.sweep(elected, now), c.secret()
	var probing errgroup.Group
	probing.SetLimit(maxProbes)
	for addr, isElected := range elected {
		last := probes[addr]
		isDue := last == nil || last.secret != secret || (refusing[addr] || !last.responded) && now.Sub(last.at) >= probeRetry
		if !isDue || !isElected && !refusing[addr] || ctx.Err() != nil {
			continue
		}
		next := &keyCheck{secret: secret, at: now}
		probes[addr] = next
		probing.Go(func() error {
			request := &protocol.Command{Code: protocol.GetBrokerEpochCache, Version: protocol.Version}
			response, err := c.InvokeSync(ctx, addr, request)
			result := brokerclient.Classify(brokerclient.Broker{Addr: addr}, request.Code, response, err)
			next.responded = result.Liveness() == brokerclient.Alive
			return nil
		})
	}
	_ = probing.Wait() // no task returns an error
}

// registered returns the addresses of all brokers, each with whether the controller elects the master of its group.
func (c *Client) registered() map[string]bool {
	state, elected := c.cfg.State(), make(map[string]bool)
	for _, l := range state.RegisteredBrokers() {
		elected[l.Addr] = elected[l.Addr] || state.Settings().EnableControllerInNamesrv && state.MasterRecord(l.Broker) != nil
	}
	return elected
}

// sweep deletes stale refusals, and returns the addresses of the brokers whose refusals are retried.
func (c *Client) sweep(registered map[string]bool, now time.Time) map[string]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	refusing := make(map[string]bool)
	for addr, r := range c.refusals {
		if _, found := registered[addr]; !found || !r.isRetried() && now.Sub(r.at) > rightMemory {
			delete(c.refusals, addr)
		} else if r.isRetried() {
			refusing[addr] = true
		}
	}
	return refusing
}
