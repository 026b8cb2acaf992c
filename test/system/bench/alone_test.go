//go:build long

package main

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestFleetAtAPeerThatIsIsolated promises that a peer serves fleet A alone for two minutes, and then gets its majority back,
// within 1 GiB and without a failed query. A quarter of the brokers start while it is isolated, so that its copy has much to
// hand over.
func TestFleetAtAPeerThatIsIsolated(t *testing.T) {
	harness.NeedLinux(t, "the peak memory of a process")
	c := harness.StartCluster(t)
	_, followers := harness.Leader(t, c)
	n := followers[0]
	lost := &harness.Cluster{Nodes: slices.DeleteFunc(slices.Clone(c.Nodes), func(other *harness.Node) bool { return other == n })}
	ctx, cancel := context.WithCancel(t.Context())
	p := &play{fleet: fleetA, tables: fleetA.encodeTables(), intervals: 13, begin: time.Now()}
	late := &play{fleet: fleetA, tables: p.tables, intervals: p.intervals - 3, begin: p.at(3)}
	defer func() { cancel(); p.running.Wait(); late.running.Wait() }()
	for i := range p.brokers {
		if i%4 == 3 {
			late.startBroker(ctx, i, c.Clients())
		} else {
			p.startBroker(ctx, i, c.Clients())
		}
	}
	for i := range p.clients {
		p.running.Go(func() { p.runClient(ctx, i, p.newClient(i, n.Client), 1) })
	}

	sleepUntil(ctx, p.at(2))
	before := harness.PeakMemory(t, n)
	lost.Kill()
	sleepUntil(ctx, p.at(10))
	checkFleet(t, n, true)
	isolated := harness.PeakMemory(t, n)
	harness.StartAll(t, lost)
	sleepUntil(ctx, p.at(12))
	for _, peer := range c.Nodes {
		checkFleet(t, peer, false)
	}
	p.running.Wait()

	peak, times := harness.PeakMemory(t, n), slices.Sorted(slices.Values(p.queries.times))
	t.Logf("peak memory: %d MiB with a leader, %d MiB alone, %d MiB in the end", before, isolated, peak)
	t.Logf("%d of %d queries failed; 99 %% within %v, the slowest %v; the peer closed %d connections of clients",
		p.queries.failed, len(times), quantile(times, 0.99), times[len(times)-1], p.queries.closed)
	if peak > 1024 || p.queries.failed > 0 {
		t.Errorf("want at most 1024 MiB and no failed query; the first failure: %v", p.queries.first)
	}
}

// checkFleet fails the test unless a peer lists all brokers of fleet A, with the remark of a peer that is isolated or without.
func checkFleet(t *testing.T, n *harness.Node, isolated bool) {
	t.Helper()
	response, err := harness.Try(t, n.Client, rocketmq.ClusterInfo())
	if err == nil && harness.IsFromIsolatedPeer(response) != isolated {
		err = errors.New("the remark is: " + response.Remark)
	}
	for i := 0; i < fleetA.brokers && err == nil; i++ {
		err = harness.Contains(response.Body, `"`+brokerAddr(i)+`"`)
	}
	if err != nil {
		t.Errorf("the brokers at %s: %v", n.ID, err)
	}
}
