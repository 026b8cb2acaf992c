package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	churnLines    = 10              // lines of the table
	churnInterval = 3 * time.Minute // time between two lines, unless --interval is given

	brokerEvery = 250 * time.Millisecond // time between two new brokers
	topicsEvery = time.Second            // time between two changes of the topics of the broker that stays
	clientEvery = 50 * time.Millisecond  // time between two short connections

	brokerStays   = 2 * time.Second // time before and after the change of a passing broker's topics
	ownTopics     = 100             // topics of a broker that no other one has
	newTopics     = 20              // topics that the broker that stays replaces at once
	queriedTopics = 10              // a client asks for this many topics of one broker, and for as many unknown ones
	churnShared   = "churn-shared"  // the topic that all brokers have
)

// churn plays brokers, topics and clients that come and go. It uses no name and no source address twice.
type churn struct {
	peers  []string
	hosts  atomic.Int64 // source addresses that have been used
	newest atomic.Int64 // number of the broker that has registered last

	brokers, topics, clients, failed atomic.Int64
	running                          sync.WaitGroup
}

// runChurn shows whether the memory and the data directories of three peers level off under churn.
func runChurn(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "namesrv-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s, err := start(ctx, o, dir, leader)
	if err != nil {
		return err
	}
	defer s.stop()
	c := &churn{peers: s.addrs}
	defer c.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.running.Go(func() { c.every(ctx, brokerEvery, c.passBroker) })
	c.running.Go(func() { c.every(ctx, clientEvery, c.passClient) })
	c.running.Go(func() { c.count(ctx, c.changeTopics(ctx)) })

	interval := cmp.Or(o.interval, churnInterval)
	if o.quick {
		interval = cmp.Or(o.interval, time.Second)
	}
	fmt.Println("minutes  resident (MiB)  live heap (MiB)  data directory (MiB)  brokers  deleted topics  connections  failed")
	for line, begin := 1, time.Now(); line <= churnLines; line++ {
		elapsed := time.Duration(line) * interval
		sleepUntil(ctx, begin.Add(elapsed))
		if err := cmp.Or(ctx.Err(), c.printLine(ctx, s, dir, elapsed)); err != nil {
			return err
		}
	}
	fmt.Println("\nThe live heap is that of the first leader. The other sizes are those of the largest peer.")
	return nil
}

// every calls pass in a new goroutine at each interval, with a new number, until ctx ends.
func (c *churn) every(ctx context.Context, interval time.Duration, pass func(context.Context, int) error) {
	for i := 0; sleepUntil(ctx, time.Now().Truncate(interval).Add(interval)); i++ {
		c.running.Go(func() {
			limited, cancel := context.WithTimeout(ctx, registerTimeout)
			defer cancel()
			c.count(ctx, pass(limited, i))
		})
	}
}

// count counts a failure, and prints the first ones.
func (c *churn) count(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && c.failed.Add(1) <= 10 {
		progress("failed: %v", err)
	}
}

func (c *churn) newHost() net.IP {
	const firstNet, perNet = 16, 256 * 250
	n := int(c.hosts.Add(1))
	return hostOf(byte(firstNet+n/perNet), n%perNet)
}

func passingName(i int) string { return fmt.Sprint("passing-", i) }

func ownTopic(broker string, i int) string { return fmt.Sprintf("%s-topic-%d", broker, i) }

// connections lead from one broker to all peers.
type connections struct {
	host string
	all  []*rocketmq.Conn
}

func (c *churn) connect(ctx context.Context) (*connections, error) {
	conns := &connections{host: c.newHost().String()}
	for _, peer := range c.peers {
		conn, err := rocketmq.DialFrom(ctx, conns.host, peer)
		if err != nil {
			conns.close()
			return nil, err
		}
		conns.all = append(conns.all, conn)
	}
	return conns, nil
}

// send sends a request over each connection, and returns the first error.
func (cs *connections) send(ctx context.Context, f *rocketmq.Frame) error {
	for _, conn := range cs.all {
		if err := rocketmq.ErrorOf(conn.Call(ctx, f)); err != nil {
			return fmt.Errorf("request %d: %w", f.Code, err)
		}
	}
	return nil
}

func (cs *connections) close() {
	for _, conn := range cs.all {
		conn.Close()
	}
}

// broker returns the registration of a new broker in a cluster of its own.
func (cs *connections) broker(name string) rocketmq.Registration {
	r := rocketmq.Registration{Cluster: name + "-cluster", Broker: name, Addr: cs.host + ":10911", Counter: 1}
	for i := range ownTopics {
		r.Topics = append(r.Topics, ownTopic(name, i))
	}
	r.Topics = append(r.Topics, churnShared)
	return r
}

// passBroker plays a broker that registers at all peers, replaces a topic, and leaves. Every second one unregisters first.
func (c *churn) passBroker(ctx context.Context, i int) error {
	conns, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer conns.close()
	r := conns.broker(passingName(i))
	for range 2 {
		if err := conns.send(ctx, r.Frame()); err != nil {
			return err
		}
		c.newest.Store(int64(i))
		sleepUntil(ctx, time.Now().Add(brokerStays))
		r.Topics[0], r.Counter = r.Topics[0]+"-new", r.Counter+1
	}
	c.brokers.Add(1)
	if i%2 == 0 {
		return conns.send(ctx, r.Unregister())
	}
	return nil
}

// changeTopics plays a broker that stays until ctx ends. Again and again, it replaces its oldest topics, which an
// administrator then deletes.
func (c *churn) changeTopics(ctx context.Context) error {
	conns, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer conns.close()
	r := conns.broker("staying")
	for i := 0; sleepUntil(ctx, time.Now().Add(topicsEvery)); r.Counter++ {
		var old []string
		for ; len(old) < newTopics; i++ {
			old = append(old, r.Topics[i%ownTopics])
			r.Topics[i%ownTopics] = ownTopic(r.Broker, ownTopics+i)
		}
		c.count(ctx, conns.send(ctx, r.Frame()))
		for _, topic := range old {
			c.running.Go(func() {
				remove := &rocketmq.Frame{Code: rocketmq.CodeDeleteTopic, Fields: map[string]string{"topic": topic}}
				c.count(ctx, rocketmq.ErrorOf(conns.all[0].Call(ctx, remove)))
				c.topics.Add(1)
			})
		}
	}
	return nil
}

// passClient plays a client that asks the first peer for the shared topic, for topics of the newest broker, and for unknown
// ones. It sends all queries with one write, which saves processor time.
func (c *churn) passClient(ctx context.Context, i int) error {
	l := &link{from: c.newHost(), to: c.peers[0]}
	deadline := time.Now().Add(queryTimeout)
	if err := l.connect(ctx, deadline); err != nil {
		return err
	}
	defer l.disconnect()
	queries := rocketmq.RouteOf(churnShared).Encode()
	for n := range queriedTopics {
		queries = append(queries, rocketmq.RouteOf(ownTopic(passingName(int(c.newest.Load())), n)).Encode()...)
		queries = append(queries, rocketmq.RouteOf(ownTopic(fmt.Sprint("unknown-", i), n)).Encode()...)
	}
	err := l.nc.SetDeadline(deadline)
	if err == nil {
		_, err = l.nc.Write(queries)
	}
	for n, responses := 0, bufio.NewReader(l.nc); err == nil && n < 1+2*queriedTopics; n++ {
		_, err = rocketmq.ReadFrame(responses)
	}
	if err != nil {
		return fmt.Errorf("ask for routes: %w", err)
	}
	c.clients.Add(1)
	return nil
}

func (c *churn) printLine(ctx context.Context, s *system, dir string, elapsed time.Duration) error {
	const mib, ballast = 1 << 20, 32 << 20 // see server/gc.go
	resident, err := s.residentMemory()
	if err != nil {
		return err
	}
	goal, err := (&harness.Node{Admin: s.admin}).Metric(ctx, "go_memstats_next_gc_bytes") // twice the live heap
	if err != nil {
		return err
	}
	fmt.Printf("%7.1f  %14d  %15.0f  %20d  %7d  %14d  %11d  %6d\n", elapsed.Minutes(), resident/mib, (goal/2-ballast)/mib,
		largestDataDir(dir)/mib, c.brokers.Load(), c.topics.Load(), c.clients.Load(), c.failed.Load())
	return nil
}

// largestDataDir returns the size of the largest data directory of a cluster that was started in dir, in bytes.
func largestDataDir(dir string) (most int64) {
	dirs, _ := filepath.Glob(filepath.Join(dir, "*", "*", "data"))
	for _, data := range dirs {
		var sum int64
		_ = filepath.Walk(data, func(_ string, file fs.FileInfo, err error) error {
			if err == nil { // the peer may just have deleted a snapshot
				sum += file.Size()
			}
			return nil
		})
		most = max(most, sum)
	}
	return most
}
