package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	choreBrokers = 10   // how many brokers are restarted or wiped
	choreQueries = 3000 // how many topics are queried, if the fleet has that many
)

// chores is an irregular fleet at a single server.
type chores struct {
	*play
	server   string
	admin    *link
	shuffled []int // all brokers, in the order in which the chores visit them
}

// playChores measures the CPU time of what operators do to a fleet, with a quarter of its brokers and with all of them.
func playChores(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, brokers := range []int{f.brokers / 4, f.brokers} {
		c := chores{play: &play{fleet: f, tables: tables}, server: s.addrs[0]}
		c.brokers, c.admin = brokers, &link{from: hostOf(probeNet, 0), to: c.server, timeout: stageTimeout}
		c.shuffled = rand.New(rand.NewPCG(1, 0)).Perm(brokers)
		for _, chore := range []struct {
			name string
			run  func(context.Context) error
		}{
			{"all brokers start", c.startAll},
			{"ten restart, one after another", c.restart},
			{"ten wipes, each undone", c.wipe},
			{"the first query of 3,000 topics", c.query},
			{"a third of the groups die", c.kill},
		} {
			used, err := settledCPUTime(ctx, s.pids[0], func() error { return chore.run(ctx) })
			if err != nil {
				return fmt.Errorf("%s: %w", chore.name, err)
			}
			add(fmt.Sprintf("%d groups: %s (CPU ms)", brokers, chore.name), used.Seconds()*1000)
		}
		if err := cmp.Or(c.checkIrregular(ctx, c.admin, 0), c.removeBrokers(ctx, s)); err != nil {
			return err
		}
	}
	return nil
}

func (c chores) startAll(ctx context.Context) error {
	c.links = make([][]*link, c.brokers)
	for _, i := range c.shuffled {
		c.links[i] = brokerLinks(i, []string{c.server})
		if err := c.register(ctx, i, 0, c.links[i]...); err != nil {
			return err
		}
	}
	return nil
}

func (c chores) restart(ctx context.Context) error {
	for _, i := range c.shuffled[:choreBrokers] {
		l := c.links[i][0]
		if _, err := l.call(ctx, rocketmq.CodeUnregister, c.brokerFields(i)); err != nil {
			return err
		}
		if err := c.awaitUnregistered(ctx, i); err != nil {
			return err
		}
		l.disconnect()
		if err := c.registerPart(ctx, l, i, 2, c.tables[i][0]); err != nil {
			return err
		}
	}
	return nil
}

// awaitUnregistered waits for the Apache NameServer, which removes a broker after it has responded.
func (c chores) awaitUnregistered(ctx context.Context, broker int) error {
	for sleepUntil(ctx, time.Now().Add(50*time.Millisecond)) {
		members, err := c.admin.call(ctx, rocketmq.CodeMemberGroup, c.brokerFields(broker))
		if err != nil || !hasBroker(members, broker) {
			return err
		}
	}
	return ctx.Err()
}

func (c chores) wipe(ctx context.Context) error {
	for _, i := range c.shuffled[:choreBrokers] {
		for _, code := range []int{rocketmq.CodeWipeWrite, rocketmq.CodeAddWrite} {
			if _, err := c.admin.call(ctx, code, c.brokerFields(i)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c chores) query(ctx context.Context) error {
	for topic := range min(choreQueries, c.topics) {
		if _, err := c.admin.route(ctx, fleetTopic(0, topic)); err != nil {
			return err
		}
	}
	return nil
}

func (c chores) kill(ctx context.Context) error {
	c.killThird()
	return c.awaitRemoval(ctx, c.admin)
}
