package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/testutil/rocketmq"
)

var fleetNewTopics = fleet{brokers: 40, topics: 1000}

// topicsGained is how many topics each broker gains in a run.
const topicsGained = 10

// topicBurst returns what each cluster's brokers register when they have gained the last topic of a fleet.
type topicBurst func(fleet) []table

// encodeLastTopic returns an incremental registration for each cluster.
func (f fleet) encodeLastTopic() []table {
	tables := make([]table, f.clusters())
	for c := range tables {
		tables[c] = table{f.encodePart([]string{fleetTopic(c, f.topics-1)})}
	}
	return tables
}

// play measures a burst of new topics. One broker after another gains a topic and registers with all servers at once.
func (encode topicBurst) play(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &play{fleet: f, tables: tables}
	var grown [][]table
	for range topicsGained {
		f.topics++
		grown = append(grown, encode(f))
	}
	if err := p.registerAll(ctx, s); err != nil {
		return err
	}
	firstIndex, indexErr := s.highest(ctx, metricLastIndex)
	before, cpuErr := s.cpu()
	if err := cmp.Or(indexErr, cpuErr); err != nil {
		return err
	}
	for step, tables := range grown {
		for i, links := range p.links {
			var sending errgroup.Group
			for _, l := range links {
				sending.Go(func() error { return f.registerPart(ctx, l, i, 2+step, tables[i/clusterSize][0]) })
			}
			begin := time.Now()
			p.registrations.request(begin, sending.Wait())
		}
	}
	after, cpuErr := s.cpu()
	lastIndex, indexErr := s.highest(ctx, metricLastIndex)
	count := float64(topicsGained * p.brokers)
	slices.Sort(p.registrations.times)
	add(rowBurstCPU, (after-before).Seconds()*1000/count)
	add("log entries for each", (lastIndex-firstIndex)/count)
	add("median until all servers have responded (ms)", quantile(p.registrations.times, 0.5).Seconds()*1000)
	add(rowFailedRegistrations, float64(p.registrations.failed))
	return cmp.Or(cpuErr, indexErr, p.registrations.check("registrations"),
		p.eachNewTopic(ctx, s, checkRoute), p.eachNewTopic(ctx, s, deleteTopic), p.removeBrokers(ctx, s))
}

// eachNewTopic calls do for every new topic at every server.
func (p *play) eachNewTopic(ctx context.Context, s site, do func(context.Context, *link, string) error) error {
	for _, addr := range s.addrs {
		l := &link{from: hostOf(probeNet, 0), to: addr, timeout: queryTimeout}
		for cluster := range p.clusters() {
			for i := range topicsGained {
				topic := fleetTopic(cluster, p.topics+i)
				if err := do(ctx, l, topic); err != nil {
					return fmt.Errorf("%s at %s: %w", topic, addr, err)
				}
			}
		}
	}
	return nil
}

func checkRoute(ctx context.Context, l *link, topic string) error {
	route, err := l.route(ctx, topic)
	if err == nil && !isComplete(route) {
		return fmt.Errorf("the route is incomplete: %s", route)
	}
	return err
}

// deleteTopic makes a topic new for the next run. Otherwise, it would count as lost when the brokers return without it.
func deleteTopic(ctx context.Context, l *link, topic string) error {
	_, err := l.call(ctx, rocketmq.CodeDeleteTopic, fmt.Appendf(nil, `{"topic":%q}`, topic))
	return err
}
