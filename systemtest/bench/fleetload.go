package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"namesrv/internal/rocketmq"
	"namesrv/systemtest/harness"
)

const (
	routedLimit = 15 * time.Second // how long to wait for a killed broker to leave the routes
	routedPoll  = 10 * time.Millisecond
	idleDialers = 16 // number of idle clients that connect at the same time
)

// Rows that several tables of the fleets have.
const (
	rowClientsClosed = "connections of clients closed by the server"
	rowFailedQueries = "failed queries"
	rowFleetCPU      = "processor time (s)"
	rowFleetPeak     = "peak memory (MiB)"
)

// playFleet runs a fleet for three intervals. All clients ask the first server of s. In the last interval, a broker
// is killed and a KV entry is written.
func playFleet(ctx context.Context, f fleet, tables [][]byte, s *system, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	before, _, err := s.usage()
	if err != nil {
		return err
	}
	p := &play{fleet: f, tables: tables, intervals: 3, begin: time.Now()}
	victim, kill := context.WithCancel(ctx)
	defer kill()
	p.startBroker(victim, 0, s.addrs)
	for i := 1; i < f.brokers; i++ {
		p.startBroker(ctx, i, s.addrs)
	}
	for i := range f.clients {
		p.startClient(ctx, i, s.addrs[0])
	}
	var routed time.Duration
	var routedErr, kvErr error
	p.running.Go(func() {
		sleepUntil(ctx, p.at(2.25))
		routed, routedErr = timeRemoval(ctx, s.addrs, kill)
	})
	p.running.Go(func() {
		sleepUntil(ctx, p.at(2.2)) // before the killed broker frees space in the tables
		l := &link{from: hostOf(probeNet, len(s.addrs)), to: s.addrs[0], timeout: queryTimeout}
		_, kvErr = l.call(ctx, rocketmq.CodePutKV, []byte(`{"namespace":"fleet","key":"key","value":"value"}`))
	})
	p.running.Wait()
	after, peak, err := s.usage()
	if err := cmp.Or(ctx.Err(), err, p.queries.check("queries"), p.registrations.check("registrations")); err != nil {
		return err
	}

	add(rowClientsClosed, float64(p.queries.closed))
	add("connections of brokers closed by the server", float64(p.registrations.closed))
	add(rowFailedQueries, float64(p.queries.failed))
	add("failed registrations", float64(p.registrations.failed))
	add("failed KV writes, of one", countFailure("the KV write", kvErr))
	slices.Sort(p.queries.times)
	add("99th percentile of queries (ms)", quantile(p.queries.times, 0.99).Seconds()*1000)
	for i := range after {
		after[i] -= before[i]
	}
	add(rowFleetCPU, slices.Max(after).Seconds())
	add(rowFleetPeak, float64(peak)/(1<<20))
	add("broker not routed before it was killed", countFailure("the route before the kill", routedErr))
	if routedErr == nil {
		add(fmt.Sprintf("killed broker stays routed (ms, up to %d)", routedLimit.Milliseconds()), routed.Seconds()*1000)
	}
	return nil
}

func countFailure(what string, err error) float64 {
	if err == nil {
		return 0
	}
	progress("%s failed: %v", what, err)
	return 1
}

// timeRemoval kills broker 0 and returns how long it takes until no server has it in a route. It returns an error if
// the broker is missing already before.
func timeRemoval(ctx context.Context, addrs []string, kill func()) (time.Duration, error) {
	topic := fleetTopic(0, 0)
	var links []*link
	for i, addr := range addrs {
		l := &link{from: hostOf(probeNet, i), to: addr, timeout: queryTimeout}
		route, err := l.route(ctx, topic)
		if err != nil {
			return 0, err
		}
		if !hasBroker(route, 0) {
			return 0, fmt.Errorf("%s does not route to the live broker %s", addr, brokerAddr(0))
		}
		links = append(links, l)
	}
	begin := time.Now()
	kill()
	for _, l := range links {
		for time.Since(begin) < routedLimit && ctx.Err() == nil {
			if route, err := l.route(ctx, topic); err == nil && !hasBroker(route, 0) {
				break
			}
			sleepUntil(ctx, time.Now().Add(routedPoll))
		}
	}
	return min(time.Since(begin), routedLimit), nil
}

// holdIdle measures how much the resident memory of the first server of s grows for each client that has asked once
// and stays connected.
func holdIdle(ctx context.Context, f fleet, tables [][]byte, config *tls.Config, s *system, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i := range f.brokers {
		l := &link{from: hostOf(brokerNet, i), to: s.addrs[0], timeout: registerTimeout}
		if err := register(ctx, l, i, tables[i/clusterSize]); err != nil {
			return fmt.Errorf("register a broker: %w", err)
		}
	}
	before, err := harness.ResidentBytes(s.pids[0])
	if err != nil {
		return err
	}
	p, clients := &play{fleet: f}, make([]*client, f.clients)
	var wg sync.WaitGroup
	for first := range idleDialers {
		wg.Go(func() {
			for i := first; i < len(clients); i += idleDialers {
				c := f.newClient(i, s.addrs[0])
				c.tls, clients[i] = config, c
				p.ask(ctx, c, c.topics[:1])
			}
		})
	}
	wg.Wait()
	until := time.Now().Add(settle)
	for _, c := range clients {
		wg.Go(func() { c.idle(ctx, until) })
	}
	wg.Wait()
	after, err := harness.ResidentBytes(s.pids[0])
	if err := cmp.Or(ctx.Err(), err, p.queries.check("queries")); err != nil {
		return err
	}
	open := 0
	for _, c := range clients {
		p.queries.finish(&c.link)
		if c.nc != nil {
			open++
		}
	}
	if open == 0 {
		return errors.New("no connection stayed open")
	}
	add(rowClientsClosed, float64(p.queries.closed))
	add(rowFailedQueries, float64(p.queries.failed))
	add("open connections", float64(open))
	add("resident memory (MiB)", float64(after)/(1<<20))
	add("memory for each open connection (KiB)", float64(after-before)/1024/float64(open))
	return nil
}

// usage returns the processor time of each process, and the largest resident memory that one of them ever had.
func (s *system) usage() (cpu []time.Duration, peak int, err error) {
	for _, pid := range s.pids {
		used, err := harness.CPUTime(pid)
		if err != nil {
			return nil, 0, fmt.Errorf("the server is gone: %w", err)
		}
		n, err := harness.PeakBytes(pid)
		if err != nil {
			return nil, 0, fmt.Errorf("the server is gone: %w", err)
		}
		cpu, peak = append(cpu, used), max(peak, n)
	}
	return cpu, peak, nil
}
