package main

import (
	"cmp"
	"context"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

var fleetMedium = fleet{brokers: 40, topics: 1000, clients: 1500, interval: 30 * time.Second, hasFullMix: true}

const (
	beatsPerInterval = 30       // heartbeats of a broker with enableSlaveActingMaster
	beatsPerInfo     = 5        // heartbeats between two queries for the cluster info
	autoCreateTopic  = "TBW102" // older Java producers poll it, although it does not exist
)

// At its normal rate, the medium fleet would need more than an hour to warm up a JVM.
const (
	warmSpeedup   = 30
	stockWarmRuns = 6 // several, so that the JIT compiler also sees the reconnections between measurements
	stockWarmRun  = 30 * time.Second
	ownWarmRun    = 3 * time.Second
)

func syncTopic(broker int) string { return "rmq_sys_SYNC_BROKER_MEMBER_" + brokerName(broker) }

// playSteady measures one interval in which no route changes.
func playSteady(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	return (&play{fleet: f, tables: tables}).steady(ctx, s, leadIn, f.interval, add)
}

// steady connects the fleet, lets it run for skip, and then measures it for window.
func (p *play) steady(ctx context.Context, s site, skip, window time.Duration, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer func() { cancel(); p.running.Wait() }()
	if _, err := p.start(ctx, s, skip+window); err != nil {
		return err
	}
	sleepUntil(ctx, p.begin.Add(skip))
	if err := p.measureCost(ctx, s, window, add); err != nil {
		return err
	}
	p.running.Wait()
	add(rowClientsClosed, float64(p.queries.closed))
	add(rowBrokersClosed, float64(p.registrations.closed))
	add(rowFailedQueries, float64(p.queries.failed))
	add(rowFailedRegistrations, float64(p.registrations.failed))
	add("failed heartbeats and broker queries", float64(p.beats.failed))
	return cmp.Or(p.queries.check("queries"), p.registrations.check("registrations"), p.beats.check("heartbeats"),
		p.removeBrokers(ctx, s))
}

// warmFast warms up a setup for a fixed time, at warmSpeedup times the fleet's rate.
func (r *fleetRun) warmFast(ctx context.Context, s setup) error {
	runs, length := 1, ownWarmRun
	if s.isStock() {
		runs, length = stockWarmRuns, stockWarmRun
	}
	at, err := r.servers.siteOf(ctx, s)
	if err != nil {
		return err
	}
	fast := r.fleet
	fast.interval = fleetMedium.interval / warmSpeedup
	for run := range runs {
		p, values := &play{fleet: fast, tables: r.tables}, map[string]float64{}
		if err := p.steady(ctx, at, 0, length, func(row string, value float64) { values[row] = value }); err != nil {
			return err
		}
		progress("%s, warming %s, run %d of %d: %d queries, %.1f CPU seconds per minute",
			r.name, s.key, run+1, runs, len(p.queries.times), values[rowFleetCPU])
	}
	r.results.add(rowWarmed, s.key, float64(runs)*length.Seconds())
	return nil
}

// runActingBroker runs broker i with enableSlaveActingMaster. Its queries go to one of its servers.
func (p *play) runActingBroker(ctx context.Context, i, firstRound int, links ...*link) {
	phase := float64(i) / float64(p.brokers)
	for beat := 0; ; beat++ {
		due := p.at((float64(beat) + phase) / beatsPerInterval)
		if !due.Before(p.end()) || !sleepUntil(ctx, due) {
			break
		}
		begin := time.Now()
		p.beats.request(begin, p.sendBeat(ctx, i, beat, links))
		if beat%beatsPerInterval == i*beatsPerInterval/p.brokers {
			begin := time.Now()
			p.registrations.request(begin, p.register(ctx, i, firstRound+beat/beatsPerInterval, links...))
		}
	}
	for _, l := range links {
		p.registrations.finish(l)
	}
}

// sendBeat sends what broker i sends every second, and returns the first error.
func (f fleet) sendBeat(ctx context.Context, i, beat int, links []*link) (first error) {
	fields := f.brokerFields(i)
	for _, l := range links {
		first = cmp.Or(first, l.sendOneWay(ctx, rocketmq.CodeQueryDataVersion, fields, dataVersion(i, 1)))
	}
	chosen := links[i%len(links)]
	_, err := chosen.route(ctx, syncTopic(i))
	if err == nil && (beat+i)%beatsPerInfo == 0 {
		_, err = chosen.call(ctx, rocketmq.CodeClusterInfo, []byte("{}"))
	}
	return cmp.Or(first, err)
}
