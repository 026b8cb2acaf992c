package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	routedLimit = 15 * time.Second // how long to wait for a killed broker to leave the routes
	routedPoll  = 10 * time.Millisecond
	dialers     = 128 // number of clients that connect at the same time
	registrants = 2   // number of brokers that register for the first time at the same time

	keepAlive      = time.Minute // between the registrations of a broker that waits for the others
	settlingRounds = 3           // of split registrations before a measurement; a peer has then compared every part
)

// The parts of one run of a fleet.
const (
	leadIn   = 3 * time.Second // does not count, because the servers still clean up after the arrival of the fleet
	toolTime = 3 * time.Second // a tool asks for routes beside the fleet
)

// Rows that several tables of the fleets have.
const (
	rowClientsClosed = "connections of clients closed by the server"
	rowFailedQueries = "failed queries"
	rowFleetCPU      = "processor time of all servers (s a minute)"
	rowBurstCPU      = "CPU time of all servers for each client or topic (ms)"
	rowFleetP99      = "99th percentile of queries (ms)"
	rowFleetPeak     = "peak memory of a server since its start (MiB)"

	rowBrokersClosed       = "connections of brokers closed by the server"
	rowFailedRegistrations = "failed registrations"
	rowWarmed              = "warmed for (s)"
)

// playFleet connects a fleet, and measures it while it does the same in each interval. Meanwhile a broker is killed and a
// KV entry is written. In the end, a tool asks for routes one after another, unless it has done so all the time.
func (u unrest) playFleet(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	p := &play{fleet: f, unrest: u, tables: tables}
	defer func() { cancel(); p.running.Wait() }()
	window := f.interval
	kill, err := p.start(ctx, s, leadIn+window+toolTime)
	if err != nil {
		return err
	}
	var routed time.Duration
	var routedErr, kvErr error
	p.running.Go(func() {
		sleepUntil(ctx, p.begin.Add(leadIn+window/3))
		l := &link{from: hostOf(probeNet, len(s.addrs)), to: s.serverOf(0), timeout: queryTimeout}
		_, kvErr = l.call(ctx, rocketmq.CodePutKV, fmt.Appendf(nil, `{"namespace":"fleet","key":"key","value":"%d"}`, p.begin.Unix()))
		routed, routedErr = timeRemoval(ctx, s.addrs, kill)
	})
	var toolRate float64
	var changes tally
	p.running.Go(func() { p.changeRoutes(ctx, s.serverOf(0), &changes) })
	p.running.Go(func() {
		if p.hasTool || sleepUntil(ctx, p.begin.Add(leadIn+window)) {
			toolRate = p.queryLikeATool(ctx, s.serverOf(0))
		}
	})
	sleepUntil(ctx, p.begin.Add(leadIn))
	if err := p.measureCost(ctx, s, window, add); err != nil {
		return err
	}
	p.running.Wait()
	add("routes a second for one connection beside the fleet", toolRate)
	if slices.Sort(changes.times); len(changes.times) > 0 {
		add("changes a second", float64(len(changes.times)-changes.failed)/p.end().Sub(p.begin).Seconds())
		add("median of changes (ms)", quantile(changes.times, 0.5).Seconds()*1000)
	}
	if err := cmp.Or(ctx.Err(), changes.check("changes"), p.queries.check("queries"), p.registrations.check("registrations")); err != nil {
		return err
	}
	add(rowClientsClosed, float64(p.queries.closed))
	add(rowBrokersClosed, float64(p.registrations.closed))
	add(rowFailedQueries, float64(p.queries.failed))
	add(rowFailedRegistrations, float64(p.registrations.failed))
	add("failed KV writes, of one", countFailure("the KV write", kvErr))
	add("broker not routed before it was killed", countFailure("the route before the kill", routedErr))
	if routedErr == nil {
		add(fmt.Sprintf("killed broker stays routed (ms, up to %d)", routedLimit.Milliseconds()), routed.Seconds()*1000)
	}
	return p.removeBrokers(ctx, s)
}

// removeBrokers unregisters the brokers of a finished run, and waits for their removal, so that it does not overlap
// with the next system's run. The clients must still be connected: when thousands of connections close at once, the
// Apache NameServer can miss those of brokers, and then keeps them for two minutes.
func (p *play) removeBrokers(ctx context.Context, s site) error {
	for i, links := range p.links {
		for _, l := range links {
			// If this fails, the closed connection removes the broker a few seconds later.
			_, _ = l.call(ctx, rocketmq.CodeUnregister, p.brokerFields(i))
			l.disconnect()
		}
	}
	return awaitNoBrokers(ctx, s.addrs)
}

// awaitNoBrokers waits until the servers have removed the brokers of the run before. A late removal would make a broker's next
// registration expensive.
func awaitNoBrokers(ctx context.Context, addrs []string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for _, addr := range addrs {
		l := &link{from: hostOf(probeNet, 0), to: addr, timeout: queryTimeout}
		for {
			list, err := l.call(ctx, rocketmq.ClusterInfo().Code, []byte("{}"))
			if err == nil && !bytes.Contains(list, []byte(":10911")) {
				break
			}
			if !sleepUntil(ctx, time.Now().Add(10*routedPoll)) {
				return fmt.Errorf("%s keeps the brokers of the run before: %w", addr, cmp.Or(err, ctx.Err()))
			}
		}
	}
	return nil
}

// start registers all brokers and connects all clients as fast as possible, and then lets them run for the given time. It
// returns a function that kills broker 0.
func (p *play) start(ctx context.Context, s site, length time.Duration) (kill func(), err error) {
	if err := awaitNoBrokers(ctx, s.addrs); err != nil {
		return nil, err
	}
	victim, kill := context.WithCancel(ctx)
	lifeOf := func(broker int) context.Context {
		if broker == 0 {
			return victim
		}
		return ctx
	}
	links := make([][]*link, p.brokers)
	for i := range links {
		links[i] = brokerLinks(i, s.addrs)
	}
	p.links = links
	if err := p.settle(links, lifeOf); err != nil {
		return kill, fmt.Errorf("register a broker: %w", err)
	}
	clients := p.connectClients(ctx, s, nil)
	p.begin, p.intervals = time.Now(), float64(length)/float64(p.interval)
	runBroker := p.runBroker
	if p.hasFullMix {
		runBroker = p.runActingBroker
	}
	for i := range links {
		p.running.Go(func() { runBroker(lifeOf(i), i, p.rounds[i], links[i]...) })
	}
	for i, c := range clients {
		p.running.Go(func() { p.runClient(ctx, i, c, 0) })
	}
	return kill, nil
}

// registerAll registers each broker once with all servers.
func (p *play) registerAll(ctx context.Context, s site) error {
	for i := range p.brokers {
		p.links = append(p.links, brokerLinks(i, s.addrs))
		if err := p.register(ctx, i, 0, p.links[i]...); err != nil {
			return fmt.Errorf("register a broker: %w", err)
		}
	}
	return nil
}

// settle registers all brokers. That can take minutes, so those that are done keep registering: the servers would
// otherwise close their connections as idle.
func (p *play) settle(links [][]*link, lifeOf func(broker int) context.Context) error {
	needed := 1
	if p.split != (split{}) || p.hasFullMix {
		needed = settlingRounds
	}
	p.rounds = make([]int, len(links))
	brokers, running := errgroup.WithContext(context.Background())
	unsettled, finish := context.WithCancel(running)
	defer finish()
	var settled atomic.Int64
	turns := make(chan struct{}, registrants)
	for i := range links {
		brokers.Go(func() error {
			register := func() error {
				p.rounds[i]++
				return p.register(lifeOf(i), i, p.rounds[i]-1, links[i]...)
			}
			turns <- struct{}{}
			err := context.Cause(running)
			for err == nil && p.rounds[i] < needed {
				err = register()
			}
			if <-turns; settled.Add(1) == int64(len(links)) {
				finish()
			}
			for err == nil && sleepUntil(unsettled, time.Now().Add(keepAlive)) {
				err = register()
			}
			return err
		})
	}
	return brokers.Wait()
}

// connectClients returns the clients of the fleet. Each has asked for one route.
func (p *play) connectClients(ctx context.Context, s site, config *tls.Config) []*client {
	clients := make([]*client, p.clients)
	var wg sync.WaitGroup
	for first := range dialers {
		wg.Go(func() {
			for i := first; i < len(clients); i += dialers {
				c := p.newClient(i, s.serverOf(i))
				c.tls, clients[i] = config, c
				p.query(ctx, c, c.topics[:1])
			}
		})
	}
	wg.Wait()
	return clients
}

// measureCost waits for the given time, and adds what the servers have needed meanwhile.
func (p *play) measureCost(ctx context.Context, s site, window time.Duration, add addFunc) error {
	begin, earlier := time.Now(), len(p.queries.timesSoFar())
	before, _, err := s.usage()
	if err != nil {
		return err
	}
	loggedBefore, err := s.loggedRegistrations(ctx)
	if err != nil {
		return err
	}
	sleepUntil(ctx, begin.Add(window))
	after, peak, err := s.usage()
	if err != nil {
		return err
	}
	addCPU(before, after, time.Since(begin), add)
	times := slices.Sorted(slices.Values(p.queries.timesSoFar()[earlier:]))
	add("median of queries (ms)", quantile(times, 0.5).Seconds()*1000)
	add(rowFleetP99, quantile(times, 0.99).Seconds()*1000)
	add(rowFleetPeak, float64(peak)/(1<<20))
	logged, err := s.loggedRegistrations(ctx)
	add("registrations written to the log", logged-loggedBefore)
	return err
}

// addCPU adds the CPU time per minute between two results of usage.
func addCPU(before, after []time.Duration, elapsed time.Duration, add addFunc) {
	minutes, all, busiest := elapsed.Minutes(), 0.0, 0.0
	for i := range after {
		used := (after[i] - before[i]).Seconds() / minutes
		all, busiest = all+used, max(busiest, used)
	}
	add(rowFleetCPU, all)
	add("of the busiest server", busiest)
}

// queryLikeATool asks for one route after another on a new connection until the fleet ends, as a dashboard does. It returns the
// answers per second.
func (p *play) queryLikeATool(ctx context.Context, addr string) float64 {
	l := &link{from: hostOf(probeNet, 100), to: addr, timeout: queryTimeout}
	begin, responses := time.Now(), 0
	for i := 0; time.Now().Before(p.end()) && ctx.Err() == nil; i++ {
		queried := time.Now()
		if _, err := l.route(ctx, fleetTopic(i%p.clusters(), i/p.clusters()%p.topics)); err == nil {
			responses++ // its many quick answers would hide those of the fleet
		} else {
			p.queries.request(queried, err)
		}
	}
	return float64(responses) / time.Since(begin).Seconds()
}

// changeRoutes takes the write permission of a broker and gives it back, in turns. Each request waits for the one before.
func (p *play) changeRoutes(ctx context.Context, addr string, changes *tally) {
	l := &link{from: hostOf(probeNet, 101), to: addr, timeout: queryTimeout}
	for i := 0; p.changes > 0 && time.Now().Before(p.end()); i++ {
		if !sleepUntil(ctx, p.begin.Add(time.Duration(i)*time.Second/time.Duration(p.changes))) {
			return
		}
		begin := time.Now()
		_, err := l.call(ctx, []int{rocketmq.CodeWipeWrite, rocketmq.CodeAddWrite}[i%2], fmt.Appendf(nil, `{"brokerName":"broker-%04d"}`, p.brokers-1))
		changes.request(begin, err)
	}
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

// holdIdle returns a measurement with or without TLS: how much the resident memory of a server grows for each client that
// has asked once and stays connected.
func holdIdle(config *tls.Config) measureFunc {
	return func(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
		return (&play{fleet: f, tables: tables}).holdIdle(ctx, config, s, add)
	}
}

func (p *play) holdIdle(ctx context.Context, config *tls.Config, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for i := range p.brokers {
		if err := p.register(ctx, i, 0, brokerLink(i, s.addrs[0])); err != nil {
			return fmt.Errorf("register a broker: %w", err)
		}
	}
	before, err := harness.ResidentBytes(s.pids[0])
	if err != nil {
		return err
	}
	clients := p.connectClients(ctx, s, config)
	var wg sync.WaitGroup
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

// loggedRegistrations returns how many registrations the peers of a cluster have logged. It is 0 for other servers.
func (s *system) loggedRegistrations(ctx context.Context) (sum float64, err error) {
	for _, n := range s.peers {
		count, err := n.Metric(ctx, `namesrv_registrations_total{result="logged"}`)
		if err != nil {
			return 0, err
		}
		sum += count
	}
	return sum, nil
}
