package main

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Length of a cold start, in intervals. Within these bounds, it ends when all routes are complete.
const (
	shortestColdStart = 2
	longestColdStart  = 5
)

// coldStart is a run in which a fleet with split registration starts against empty servers.
type coldStart struct {
	play
	registered []atomic.Int32 // by cluster: brokers that have sent their whole table once

	// Numbers of responses in which a broker was missing.
	late atomic.Int64 // after the first interval
	lost atomic.Int64 // after all brokers of the topic had sent their tables
}

// playColdStart returns a measurement in which the brokers start evenly over the given share of the first interval.
func playColdStart(stagger float64) measureFunc {
	return func(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
		p := &coldStart{
			fleet: f, tables: tables, intervals: longestColdStart, begin: time.Now(),
			registered: make([]atomic.Int32, f.clusters()),
		}
		firstTerm, err := s.highest(ctx, metricTerm)
		if err != nil {
			return err
		}
		run, cancel := context.WithDeadline(ctx, p.end())
		for i := range f.brokers {
			p.running.Go(func() { p.runNewBroker(run, i, stagger*float64(i)/float64(f.brokers), s.addrs) })
		}
		for i := range f.clients {
			p.running.Go(func() { p.runCheckingClient(run, i, s.serverOf(i)) })
		}
		add("routes never became complete", countFailure("waiting for routes", p.awaitRoutes(run, s.addrs)))
		add("until all routes are complete, or the run ends (s)", time.Since(p.begin).Seconds())
		sleepUntil(run, p.at(shortestColdStart))
		cancel()
		p.running.Wait()
		lastTerm, err := s.highest(ctx, metricTerm)
		add("Raft elections", lastTerm-firstTerm)
		return cmp.Or(ctx.Err(), err, p.report(ctx, s, add))
	}
}

const (
	metricTerm      = "namesrv_raft_term"
	metricLastIndex = "namesrv_raft_last_log_index"
)

// highest returns the highest value of a metric at any peer, or 0 for the Apache NameServer.
func (s *system) highest(ctx context.Context, metric string) (highest float64, err error) {
	for _, n := range s.peers {
		value, err := n.Metric(ctx, metric)
		if err != nil {
			return 0, err
		}
		highest = max(highest, value)
	}
	return highest, nil
}

func (p *coldStart) report(ctx context.Context, s site, add addFunc) error {
	add("registrations (one part to one server)", float64(len(p.registrations.times)))
	add(rowFailedRegistrations, float64(p.registrations.failed))
	add("slowest registration (s)", slices.Max(append(p.registrations.times, 0)).Seconds())
	add("incomplete routes after the first interval", float64(p.late.Load()))
	add("incomplete routes after their brokers had registered", float64(p.lost.Load()))
	add(rowFailedQueries, float64(p.queries.failed))
	cpu, cpuErr := s.cpu()
	_, peak, peakErr := s.usage()
	logged, err := s.loggedRegistrations(ctx)
	add("CPU time of all servers (s)", cpu.Seconds())
	add(rowFleetPeak, float64(peak)/(1<<20))
	add("registrations written to the log", logged)
	return cmp.Or(p.registrations.check("registrations"), p.queries.check("queries"), cpuErr, peakErr, err)
}

// runNewBroker registers broker i in each interval. Like a real broker, it continues after a failed part.
func (p *coldStart) runNewBroker(ctx context.Context, i int, phase float64, addrs []string) {
	links := brokerLinks(i, addrs)
	parts := p.tables[i/clusterSize]
	for round := 0; sleepUntil(ctx, p.at(phase+float64(round))); round++ {
		for k, part := range parts {
			var sending sync.WaitGroup
			for _, l := range links {
				sending.Go(func() {
					begin := time.Now()
					if err := p.registerPart(ctx, l, i, 1+round*len(parts)+k, part); ctx.Err() == nil {
						p.registrations.request(begin, err)
					}
				})
			}
			sending.Wait()
		}
		if round == 0 {
			p.registered[i/clusterSize].Add(1)
		}
	}
}

// runCheckingClient queries the routes of client i in each interval, and counts the incomplete ones.
func (p *coldStart) runCheckingClient(ctx context.Context, i int, addr string) {
	c := p.newClient(i, addr)
	for n := 0; c.idle(ctx, p.turn(i, n)); n++ {
		for k, topic := range c.topics {
			begin, isDue := time.Now(), p.registered[c.clusters[k]].Load() == clusterSize
			route, err := c.route(ctx, topic)
			if ctx.Err() != nil {
				return
			}
			if isNoRoute(err) {
				err = nil
			}
			if p.queries.request(begin, err); err != nil || isComplete(route) {
				continue
			}
			if n > 0 {
				p.late.Add(1)
			}
			if isDue {
				p.lost.Add(1)
			}
		}
	}
}

func isComplete(route []byte) bool {
	return bytes.Count(route, []byte(`"readQueueNums"`)) == clusterSize
}

// awaitRoutes waits until each server has returned a complete route for one topic of every part.
func (p *coldStart) awaitRoutes(ctx context.Context, addrs []string) error {
	var links []*link
	for _, addr := range addrs {
		links = append(links, &link{from: hostOf(probeNet, 0), to: addr, timeout: queryTimeout})
	}
	for cluster, parts := range p.tables {
		for k := range parts {
			isMissing := func(l *link) bool {
				route, err := l.route(ctx, fleetTopic(cluster, min(k*p.split.size, p.topics-1)))
				return err != nil || !isComplete(route)
			}
			for slices.ContainsFunc(links, isMissing) {
				if !sleepUntil(ctx, time.Now().Add(watchEvery)) {
					return ctx.Err()
				}
			}
		}
	}
	return nil
}
