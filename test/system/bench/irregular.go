package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// An irregular fleet is one cluster that has grown for years. Each topic is on a random selection of the brokers, with
// random numbers of queues, so no two topics have the same route.
var (
	fleetIrregular = fleet{brokers: 160, topics: 10_000, percent: 50}
	fleetDense     = fleet{brokers: 300, topics: 10_000, percent: 90}
)

func (f fleet) isIrregular() bool { return f.percent > 0 }

// queuesOn returns the number of queues that a topic has on a broker of an irregular fleet, or 0.
func (f fleet) queuesOn(broker, topic int) int {
	random := rand.NewPCG(uint64(broker), uint64(topic))
	if int(random.Uint64()%100) >= f.percent {
		return 0
	}
	return 4 << (random.Uint64() % 3)
}

// encodeIrregular returns the table of each broker.
func (f fleet) encodeIrregular() []table {
	tables := make([]table, f.brokers)
	for broker := range tables {
		topics := make(map[string]rocketmq.TopicSettings)
		for topic := range f.topics {
			if queues := f.queuesOn(broker, topic); queues > 0 {
				topics[fleetTopic(0, topic)] = rocketmq.TopicSettings{Read: queues, Write: queues, Perm: 6}
			}
		}
		tables[broker] = table{tableIn(rocketmq.Registration{Topics: []string{rocketmq.BuiltInTopic}, Settings: topics})}
	}
	return tables
}

// dies reports whether a broker is in the third of a fleet that is killed.
func dies(broker int) bool { return broker%3 == 2 }

// killThird closes the connections of the brokers that die.
func (p *play) killThird() {
	for broker, links := range p.links {
		for _, l := range links {
			if dies(broker) {
				l.disconnect()
			}
		}
	}
}

// checkIrregular returns an error unless a topic's route has exactly its surviving brokers.
func (f fleet) checkIrregular(ctx context.Context, l *link, topic int) error {
	route, err := l.route(ctx, fleetTopic(0, topic))
	if err != nil {
		return err
	}
	var want []string
	for broker := range f.brokers {
		if !dies(broker) && f.queuesOn(broker, topic) > 0 {
			want = append(want, brokerName(broker))
		}
	}
	var got []string
	for _, rest := range bytes.Split(route, []byte(`"brokerName":"`))[1:] {
		name, _, _ := bytes.Cut(rest, []byte(`"`))
		got = append(got, string(name))
	}
	if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
		return fmt.Errorf("the route of %s at %s has the wrong brokers", fleetTopic(0, topic), l.to)
	}
	return nil
}

// awaitRemoval waits until a server lists none of the brokers that have died.
func (f fleet) awaitRemoval(ctx context.Context, l *link) error {
	ctx, cancel := context.WithTimeout(ctx, stageTimeout)
	defer cancel()
	for sleepUntil(ctx, time.Now().Add(100*time.Millisecond)) {
		list, err := l.call(ctx, rocketmq.CodeClusterInfo, []byte("{}"))
		if _, isRefused := errors.AsType[refusal](err); isRefused {
			continue // the Apache NameServer throws an exception if its tables change during this request
		}
		isListed := false
		for broker := range f.brokers {
			if dies(broker) && hasBroker(list, broker) {
				isListed = true
			}
		}
		if err != nil || !isListed {
			return err
		}
	}
	return fmt.Errorf("%s keeps dead brokers: %w", l.to, ctx.Err())
}
