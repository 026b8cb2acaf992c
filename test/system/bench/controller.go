package main

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/settings"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// The defaults of a broker in controller mode.
const (
	heartbeatInterval    = time.Second
	heartbeatTimeout     = 10 * time.Second
	registrationInterval = 30 * time.Second
)

const (
	firstEpoch     = 1
	logGrowth      = 1000 // bytes per millisecond
	failoverPoll   = 5 * time.Millisecond
	brokersInGroup = 2
)

// busyBroker is a simulated broker in controller mode whose log keeps growing. The one with ID 1 is the master.
type busyBroker struct {
	rocketmq.GroupMember
	topics []string
	conns  []*rocketmq.Conn // one for each peer
}

// measureController measures three peers that are the controller of busy groups for one interval. Then all masters die.
func measureController(ctx context.Context, f fleet, _ []table, s site, add addFunc) error {
	admin, err := s.peers[0].AdminClient()
	if err != nil {
		return err
	}
	if err := admin.SetSettings(ctx, map[string]string{settings.EnableController: "true"}); err != nil {
		return err
	}
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer func() { cancel(); running.Wait() }()
	mastersCtx, killMasters := context.WithCancel(ctx)
	defer killMasters()

	began, groups := time.Now(), f.brokers/brokersInGroup
	var forming errgroup.Group
	var slaves []*busyBroker
	for i := range groups {
		master, slave := f.newBusyBroker(i, 1), f.newBusyBroker(i, 2)
		slaves = append(slaves, slave)
		forming.Go(func() error {
			sleepUntil(ctx, began.Add(heartbeatInterval*time.Duration(i)/time.Duration(groups)))
			if err := master.start(mastersCtx, s.addrs, began, &running); err != nil {
				return err
			}
			if err := slave.start(ctx, s.addrs, began, &running); err != nil {
				return err
			}
			return master.insist(ctx, master.InSync(firstEpoch, firstEpoch, master.ID, slave.ID))
		})
	}
	if err := forming.Wait(); err != nil {
		return fmt.Errorf("form the groups: %w", err)
	}
	if err := measureBusyGroups(ctx, f, s, add); err != nil {
		return err
	}
	killed := time.Now()
	killMasters()
	if err := awaitMasters(ctx, s.addrs[1], slaves); err != nil {
		return err
	}
	add("all masters killed to all successors routed (ms)", time.Since(killed).Seconds()*1000)
	return nil
}

func measureBusyGroups(ctx context.Context, f fleet, s site, add addFunc) error {
	const lastIndex = "namesrv_raft_last_log_index"
	sleepUntil(ctx, time.Now().Add(leadIn))
	before, err := s.peers[0].Metric(ctx, lastIndex)
	if err != nil {
		return err
	}
	if err := measureIdle(ctx, f, nil, s, add); err != nil {
		return err
	}
	after, err := s.peers[0].Metric(ctx, lastIndex)
	add("log entries", after-before)
	return err
}

// awaitMasters waits until a peer lists all of the given brokers with ID 0.
func awaitMasters(ctx context.Context, addr string, brokers []*busyBroker) error {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	defer cancel()
	var pool harness.Pool
	defer pool.Close()
	for len(brokers) > 0 {
		if !sleepUntil(ctx, time.Now().Add(failoverPoll)) {
			return fmt.Errorf("%s has not become master: %w", brokers[0].Addr, ctx.Err())
		}
		response, err := pool.Call(ctx, addr, rocketmq.ClusterInfo())
		if err := rocketmq.ErrorOf(response, err); err != nil {
			return err
		}
		for len(brokers) > 0 && bytes.Contains(response.Body, fmt.Appendf(nil, "{0:%q", brokers[0].Addr)) {
			brokers = brokers[1:]
		}
	}
	return nil
}

func (f fleet) newBusyBroker(group, id int) *busyBroker {
	b := &busyBroker{Cluster: "busy", Group: brokerName(group), ID: id, Addr: unreachableAddr(group*brokersInGroup + id)}
	for i := range f.topics {
		b.topics = append(b.topics, fleetTopic(group/clusterSize, i))
	}
	return b
}

// start joins the group and registers. The broker then sends heartbeats to all peers, and dies when ctx ends.
func (b *busyBroker) start(ctx context.Context, addrs []string, began time.Time, running *sync.WaitGroup) error {
	for _, addr := range addrs {
		conn, err := rocketmq.Dial(ctx, addr)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		b.conns = append(b.conns, conn)
	}
	for _, request := range []*rocketmq.Frame{b.Claim(), b.Register(), b.Heartbeat(0, 0, heartbeatTimeout)} {
		if err := b.insist(ctx, request); err != nil {
			return err
		}
	}
	registration := rocketmq.Registration{Cluster: b.Cluster, Broker: b.Group, Addr: b.Addr, ID: b.ID, Counter: 1,
		Epoch: firstEpoch, Topics: b.topics}
	if b.ID == 1 {
		registration.ID = 0
		if err := b.insist(ctx, b.Elect(false)); err != nil {
			return err
		}
	}
	heartbeat := func() *rocketmq.Frame {
		return b.Heartbeat(firstEpoch, logGrowth*int(time.Since(began).Milliseconds()), heartbeatTimeout)
	}
	running.Go(func() { b.repeat(ctx, heartbeatInterval, heartbeat) })
	running.Go(func() { b.repeat(ctx, registrationInterval, registration.Frame) })
	return nil
}

// insist repeats a request to the leader until it succeeds.
func (b *busyBroker) insist(ctx context.Context, request *rocketmq.Frame) error {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	defer cancel()
	return harness.Poll(ctx, func() error { return rocketmq.ErrorOf(b.conns[0].Call(ctx, request)) })
}

// repeat ignores errors, as a broker does. Lost requests would show as log entries, or as a failover that never ends.
func (b *busyBroker) repeat(ctx context.Context, interval time.Duration, request func() *rocketmq.Frame) {
	for next := time.Now(); sleepUntil(ctx, next); next = next.Add(interval) {
		for _, conn := range b.conns {
			_, _ = conn.Call(ctx, request())
		}
	}
}
