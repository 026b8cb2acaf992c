package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Number of brokers and topics on each server while route queries are measured. The size of a route depends on the
// number of brokers. With four brokers, a response of the Apache name server to a route query has 847 bytes.
const (
	routeBrokers = 4
	loadTopics   = 1000 // number of topics of each broker
)

const (
	registerConns = 16               // number of connections that register one broker each
	kvValues      = 8                // number of different values that a connection writes in turn
	variants      = 64               // number of different registrations that a broker sends in turn
	kvWriters     = 512              // number of connections that write one key-value entry each
	framesPerLine = 64               // number of different queries that a connection sends in turn
	heartbeats    = 30 * time.Second // interval between two heartbeats of a broker
	longTimeoutMS = 3600000
)

// workload is a kind of load, such as route queries over 64 connections. The printed table has one row for each
// workload.
type workload struct {
	name   string
	depth  int               // requests in flight on each connection
	frames func() [][][]byte // returns the requests to send on each connection
	echo   bool              // also measure the echo server with this load
}

// Names of the kinds of load for which there is a performance goal.
const (
	rowDeep    = "route, 16 connections × 16 in flight"
	rowView    = rowDeep + ", through a view"
	rowWide    = "route, 64 connections × 1"
	rowKVWrite = "KV write, 512 connections × 1"
	rowChanged = "changed registration, 1,000 topics"
)

func workloads() []workload {
	return []workload{
		{rowDeep, 16, func() [][][]byte { return queryFrames(16, rocketmq.RouteOf) }, true},
		{rowView, 16, func() [][][]byte { return queryFrames(16, rocketmq.RouteOf) }, false},
		{rowWide, 1, func() [][][]byte { return queryFrames(64, rocketmq.RouteOf) }, true},
		{"route, 1 connection × 1", 1, func() [][][]byte { return queryFrames(1, rocketmq.RouteOf) }, true},
		{"KV read, 16 connections × 16 in flight", 16, func() [][][]byte { return queryFrames(16, readKV) }, false},
		{rowKVWrite, 1, kvWriteFrames, false},
		{"repeated registration, 1,000 topics", 1, func() [][][]byte { return registerFrames("same", 1, 1) }, false},
		{rowChanged, 1, changedFrames, false},
		{"changed registration, other topics at each broker", 1, unlikeFrames, false},
	}
}

// workloads returns the kinds of load that the flag --only selects. Without this flag, it returns all kinds.
func (o options) workloads() []workload {
	return slices.DeleteFunc(workloads(), func(w workload) bool {
		switch w.name {
		case rowView:
			return !o.measuresView()
		case rowDeep: // the row with a view is compared with this one
			return !o.isSelected(rowView)
		}
		return !o.isSelected(w.name)
	})
}

func topicNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("load-topic-%05d", i)
	}
	return names
}

// queryFrames returns the encoded requests for each connection. The given function creates the request for one topic or
// one key-value entry.
func queryFrames(conns int, query func(name string) *rocketmq.Frame) [][][]byte {
	names := topicNames(loadTopics)
	all := make([][][]byte, conns)
	for c := range all {
		for i := range framesPerLine {
			all[c] = append(all[c], query(names[(c*framesPerLine+i)*7919%len(names)]).Encode())
		}
	}
	return all
}

const kvNamespace = "load"

func readKV(name string) *rocketmq.Frame { return rocketmq.GetKV(kvNamespace, name) }

func kvWriteFrames() [][][]byte {
	all := make([][][]byte, kvWriters)
	for c := range all {
		for v := range kvValues {
			all[c] = append(all[c], rocketmq.PutKV(kvNamespace+"-written", fmt.Sprint("key-", c), fmt.Sprint("value-", v)).Encode())
		}
	}
	return all
}

// changedFrames returns the registrations that each connection sends. Each registration changes a different topic. All
// registrations together take 130 MB of memory, so they are created only once and then used for all servers.
var changedFrames = sync.OnceValue(func() [][][]byte { return registerFrames("changed", variants, 1) })

// unlikeFrames is like changedFrames, but no two brokers have a topic in common. One table then does not help to decode the next.
var unlikeFrames = sync.OnceValue(func() [][][]byte { return registerFrames("unlike", variants, registerConns) })

// registerFrames returns the registrations of each broker. The brokers have the given number of different tables.
func registerFrames(kind string, variants, tables int) [][][]byte {
	names := topicNames(loadTopics)
	all := make([][][]byte, registerConns)
	for c := range all {
		r := rocketmq.Registration{
			Cluster: "load-" + kind, Broker: fmt.Sprintf("%s-b%d", kind, c), Addr: fmt.Sprintf("239.201.0.%d:10911", c+1),
			Topics: make([]string, len(names)), TimeoutMS: longTimeoutMS,
		}
		for i, name := range names {
			r.Topics[i] = fmt.Sprintf("%s%x-%s", kind, c%tables, name) // do not use the topics of the route queries, because their routes must not change
		}
		for v := range variants {
			// The registrations are sent in a loop, so their DataVersion differs only in the timestamp. A counter that
			// starts again would mean that the broker has lost its files.
			r.LaterMS, r.Queues, r.Changed = int64(v+1), 4, v*len(names)/variants // each registration changes another topic
			all[c] = append(all[c], r.Frame().Encode())
		}
	}
	return all
}

// measureLoad measures the speed of all servers with the selected kinds of load.
func measureLoad(ctx context.Context, o options, dir string, r *results) error {
	if len(o.workloads()) == 0 {
		return nil
	}
	var targets []*target
	for _, name := range o.systems() {
		s, err := start(ctx, o, dir, name)
		if err != nil {
			return err
		}
		defer s.stop()
		if name != echo {
			release, err := registerAll(ctx, s, newBrokers(tableSize{routeBrokers, loadTopics}))
			if err != nil {
				return err
			}
			defer release()
			if err := errors.Join(fillKV(ctx, s), fillView(ctx, o, s)); err != nil {
				return err
			}
		}
		for i, name := range s.names {
			t := &target{name: name, system: s, generators: map[string]*generator{}}
			defer t.close()
			if err := t.connect(ctx, s.addrs[i], o.workloads()); err != nil {
				return err
			}
			targets = append(targets, t)
		}
	}
	return takeTurns(ctx, o, targets, r)
}

// target is a server to which the load generators send requests. If the server belongs to a cluster, the measured
// processor time is that of all peers.
type target struct {
	name       string
	system     *system
	generators map[string]*generator // load generators by name of the workload
}

func (t *target) connect(ctx context.Context, addr string, loads []workload) error {
	for _, w := range loads {
		addr := addr
		if w.name == rowView {
			addr = t.system.outside[addr]
		}
		if addr == "" || t.name == echo && !w.echo {
			continue
		}
		g, err := newGenerator(ctx, addr, t.name == echo, w)
		if err != nil {
			return err
		}
		t.generators[w.name] = g
	}
	return nil
}

func (t *target) close() {
	for _, g := range t.generators {
		g.close()
	}
}

// takeTurns measures every kind of load on every server, and repeats this several times. The servers take turns,
// because the speed of the machine can change.
func takeTurns(ctx context.Context, o options, targets []*target, r *results) error {
	if err := warmAll(ctx, o, targets); err != nil {
		return err
	}
	for round := range o.rounds {
		progress("round %d of %d", round+1, o.rounds)
		for _, rows := range o.turns(round) {
			for i := range targets {
				t := targets[(i+round)%len(targets)] // each repetition begins with another server
				for _, row := range rows {
					if err := cmp.Or(t.measure(o, row, r), ctx.Err()); err != nil {
						return fmt.Errorf("%s at %s: %w", row, t.name, err)
					}
				}
			}
		}
	}
	return nil
}

// turns returns the rows that a server measures in each of its turns. The rows with and without a view share a turn,
// because they are compared with each other. Their order changes with each round.
func (o options) turns(round int) (turns [][]string) {
	for _, w := range o.workloads() {
		switch {
		case w.name != rowView:
			turns = append(turns, []string{w.name})
		case round%2 == 0:
			turns[len(turns)-1] = []string{rowView, rowDeep}
		default:
			turns[len(turns)-1] = []string{rowDeep, rowView}
		}
	}
	return turns
}

// measure makes one measurement, if the server has this row.
func (t *target) measure(o options, row string, r *results) error {
	g := t.generators[row]
	if g == nil {
		return nil
	}
	out, err := g.run(t.system, o.each)
	if err == nil {
		r.addRate(row, t.name, out)
	}
	return err
}

// broker is a simulated broker with its encoded requests.
type broker struct{ registration, heartbeat *rocketmq.Frame }

// newBrokers returns brokers that all have the same topics. It encodes their registrations before a measurement
// begins, because this can take longer than a server needs to handle them.
func newBrokers(size tableSize) []broker {
	names, all := topicNames(size.topics), make([]broker, size.brokers)
	for i := range all {
		r := rocketmq.Registration{
			Cluster: "load-c", Broker: fmt.Sprintf("load-b%d", i), Addr: fmt.Sprintf("239.200.%d.%d:10911", i/250, i%250+1),
			Topics: names, Counter: 1, TimeoutMS: longTimeoutMS,
		}
		all[i] = broker{registration: r.Frame(), heartbeat: r.Heartbeat()}
	}
	return all
}

// registerAll registers brokers at a server. They stay registered until the caller calls the returned function.
func registerAll(ctx context.Context, s *system, brokers []broker) (release func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	k := &keeper{stopped: make(chan struct{})}
	for i, b := range brokers {
		if err = k.register(ctx, s.addrs[i%len(s.addrs)], b); err != nil {
			break
		}
	}
	go k.keep(ctx)
	release = func() {
		cancel()
		<-k.stopped
		k.close()
	}
	if err != nil {
		release()
		return nil, fmt.Errorf("fill %s: %w", s.names[0], err)
	}
	return release, nil
}

// fillKV stores the key-value entries that the benchmark reads.
func fillKV(ctx context.Context, s *system) error {
	c, err := rocketmq.Dial(ctx, s.addrs[0])
	if err != nil {
		return err
	}
	defer c.Close()
	for _, name := range topicNames(loadTopics) {
		if err := rocketmq.ErrorOf(c.Call(ctx, rocketmq.PutKV(kvNamespace, name, "value of "+name))); err != nil {
			return fmt.Errorf("store a KV entry at %s: %w", s.names[0], err)
		}
	}
	return nil
}

// keeper keeps brokers registered: it holds their connections open and sends heartbeats.
type keeper struct {
	conns   []*rocketmq.Conn
	beats   []*rocketmq.Frame
	stopped chan struct{}
}

func (k *keeper) register(ctx context.Context, addr string, b broker) error {
	c, err := rocketmq.Dial(ctx, addr)
	if err != nil {
		return err
	}
	k.conns = append(k.conns, c)
	k.beats = append(k.beats, b.heartbeat)
	return rocketmq.ErrorOf(c.Call(ctx, b.registration))
}

func (k *keeper) keep(ctx context.Context) {
	defer close(k.stopped)
	tick := time.NewTicker(heartbeats)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		for i, c := range k.conns {
			if _, err := c.Call(ctx, k.beats[i]); err != nil && ctx.Err() == nil {
				progress("a broker lost its connection: %v", err)
			}
		}
	}
}

func (k *keeper) close() {
	for _, c := range k.conns {
		c.Close()
	}
}

func progress(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
