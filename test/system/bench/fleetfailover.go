package main

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

const (
	watchEvery = 100 * time.Millisecond // how often the routes of all brokers are checked at each remaining peer
	retryPause = 100 * time.Millisecond // how long a client waits after a failed query before it tries the other peer
)

// failover is a run of a fleet in which all clients are at the leader, which is killed.
type failover struct {
	play
	leader string
	others []string

	killed    chan struct{} // closed when the leader is killed
	responded []time.Time   // for each client, when it had its first response from another peer
	left      []atomic.Bool // for each broker, whether it was missing from a route
}

// playFailover runs a fleet for four intervals, and kills the leader early in the third, when all clients are connected.
func playFailover(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leader, err := os.FindProcess(s.pids[0])
	if err != nil {
		return err
	}
	p := &failover{
		fleet: f, tables: tables, intervals: 4, begin: time.Now(),
		leader: s.addrs[0], others: s.addrs[1:], killed: make(chan struct{}),
		responded: make([]time.Time, f.clients), left: make([]atomic.Bool, f.brokers),
	}
	for i := range f.brokers {
		p.startBroker(ctx, i, s.addrs)
	}
	for i := range f.clients {
		p.running.Go(func() { p.runMovingClient(ctx, i) })
	}
	for i, addr := range p.others {
		p.running.Go(func() { p.watch(ctx, &link{from: hostOf(probeNet, i), to: addr, timeout: queryTimeout}) })
	}
	sleepUntil(ctx, p.at(2.1))
	killedAt := time.Now()
	killErr := leader.Kill()
	close(p.killed)
	p.running.Wait()
	_, peak, err := (&system{pids: s.pids[1:]}).usage()
	if err := cmp.Or(ctx.Err(), killErr, err, p.queries.check("queries"), p.registrations.ownFault); err != nil {
		return err
	}

	left, unresponsive := 0, 0
	for i := range p.left {
		if p.left[i].Load() {
			left++
		}
	}
	for i, at := range p.responded {
		if at.IsZero() {
			unresponsive, p.responded[i] = unresponsive+1, p.end()
		}
	}
	add("live brokers that left a route", float64(left))
	add("until every client has an answer, or the run ends (s)", slices.MaxFunc(p.responded, time.Time.Compare).Sub(killedAt).Seconds())
	add("clients without an answer at the end", float64(unresponsive))
	add("failed queries, also at the killed leader", float64(p.queries.failed))
	add(rowFleetPeak, float64(peak)/(1<<20))
	return nil
}

// runMovingClient is a client that moves to another peer as soon as it loses the killed leader.
func (p *failover) runMovingClient(ctx context.Context, i int) {
	c := p.newClient(i, p.leader)
	for n := 1; float64(n) < p.intervals && ctx.Err() == nil; {
		until := p.turn(i, n)
		if c.to == p.leader && c.nc == nil {
			select {
			case <-p.killed:
				p.move(ctx, c, i)
			case <-time.After(time.Until(until)):
			}
		}
		if !c.awaitClose(ctx, until) {
			p.query(ctx, c, c.topics[:])
			n++
		}
	}
}

// move tries the remaining peers in turn until one responses, and then asks for the other routes of client i.
func (p *failover) move(ctx context.Context, c *client, i int) {
	for try := i; ; try++ {
		c.disconnect()
		c.to = p.others[try%len(p.others)]
		begin := time.Now()
		_, err := c.route(ctx, c.topics[0])
		p.queries.request(begin, err)
		if err == nil {
			p.responded[i] = time.Now()
			p.query(ctx, c, c.topics[1:])
			return
		}
		if time.Now().After(p.end()) || !sleepUntil(ctx, time.Now().Add(retryPause)) {
			return
		}
	}
}

// watch asks a peer for one route of each cluster again and again, from shortly before the kill until the end.
func (p *failover) watch(ctx context.Context, l *link) {
	for next := p.at(2); next.Before(p.end()) && sleepUntil(ctx, next); next = time.Now().Add(watchEvery) {
		for c := range p.clusters() {
			route, err := l.route(ctx, fleetTopic(c, 0))
			if err != nil && !isNoRoute(err) {
				break // without a response, a client keeps the route that it has
			}
			for i := c * clusterSize; i < (c+1)*clusterSize; i++ {
				if !hasBroker(route, i) {
					p.left[i].Store(true)
				}
			}
		}
	}
}
