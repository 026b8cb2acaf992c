package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	callTimeout = 3 * time.Second
	// epoch is how long clients use the same keys and broker names. Then they continue with new ones. This keeps the
	// history of each key short, and the linearizability check of a short history is faster.
	epoch         = 3 * time.Second
	keysPerEpoch  = 4
	namespace     = "chaos"
	keptNamespace = "kept"
	unchanged     = "nothing was changed" // text in the error message of each write that had no effect

	kvClients     = 6
	keepClients   = 2
	brokerClients = 4
	routeClients  = 4
)

// client sends requests to all peers, over one connection to each peer.
type client struct {
	id     int
	addrs  []string
	strict bool // the peers must refuse while they are isolated, so that no remark excuses a response
	rng    *rand.Rand
	hist   *history
	conns  map[string]*rocketmq.Conn
}

// clients contains all clients that write and read while faults happen.
type clients struct {
	hist *history
	wg   sync.WaitGroup
	all  []*client

	mu   sync.Mutex // guards the field below
	kept []string   // keys of all acknowledged writes to keptNamespace; no client overwrites them
}

// startClients starts all clients. They send requests until ctx ends.
func startClients(ctx context.Context, o options, addrs []string) *clients {
	cs := &clients{hist: newHistory()}
	start := func(count int, work func(*clients, context.Context, *client, int)) {
		for i := range count {
			c := &client{id: len(cs.all), addrs: addrs, strict: o.refuses(), rng: rand.New(rand.NewPCG(o.seed, uint64(len(cs.all)+100))), hist: cs.hist, conns: map[string]*rocketmq.Conn{}}
			cs.all = append(cs.all, c)
			cs.wg.Go(func() { work(cs, ctx, c, i) })
		}
	}
	start(kvClients, (*clients).useKV)
	start(keepClients, (*clients).writeKeys)
	start(brokerClients, (*clients).registerBrokers)
	start(routeClients, (*clients).readRoutes)
	return cs
}

// close closes all connections of the clients. The name servers then remove the simulated brokers. Therefore, call this
// method only when all checks are complete.
func (cs *clients) close() {
	for _, c := range cs.all {
		for _, conn := range c.conns {
			conn.Close()
		}
	}
}

// currentEpoch returns the number of the current epoch. In each epoch, clients use new keys and broker names.
func (c *client) currentEpoch() int { return int(time.Since(c.hist.began) / epoch) }

func (c *client) randomPeer() string { return c.addrs[c.rng.IntN(len(c.addrs))] }

// call sends a request to one peer and says whether it took effect. The outcome "refused" means that it certainly had
// no effect, for example because the client could not connect.
func (c *client) call(ctx context.Context, addr string, f *rocketmq.Frame) (*rocketmq.Frame, outcome) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	conn := c.conns[addr]
	if conn == nil {
		var err error
		if conn, err = rocketmq.Dial(ctx, addr); err != nil {
			wait(ctx, 20*time.Millisecond) // limit the rate of attempts to connect
			return nil, refused
		}
		c.conns[addr] = conn
	}
	response, err := conn.Call(ctx, f)
	if errors.Is(err, rocketmq.ErrBroken) {
		conn.Close()
		delete(c.conns, addr)
	}
	switch {
	case err != nil:
		return nil, unknown
	case response.Code == rocketmq.SystemError && strings.Contains(response.Remark, unchanged):
		return response, refused
	case response.Code == rocketmq.Success && !c.strict && harness.IsFromIsolatedPeer(response) && f.Code != rocketmq.CodePutKV && f.Code != rocketmq.CodeDeleteKV:
		return response, isolated
	case response.Code == rocketmq.Success, response.Code == rocketmq.QueryNotFound, response.Code == rocketmq.TopicNotExist:
		return response, succeeded
	}
	return response, unknown
}

// useKV reads, writes and deletes random keys. Several clients do this at the same time with the same keys.
func (cs *clients) useKV(ctx context.Context, c *client, _ int) {
	for i := 0; wait(ctx, randomDuration(c.rng, 60*time.Millisecond)); i++ {
		in := input{op: "get", key: fmt.Sprintf("k%d-%d", c.rng.IntN(keysPerEpoch), c.currentEpoch())}
		f := rocketmq.GetKV(namespace, in.key)
		switch p := c.rng.IntN(10); {
		case p < 4:
			in.op, in.value = "put", fmt.Sprintf("%d.%d", c.id, i)
			f = rocketmq.PutKV(namespace, in.key, in.value)
		case p < 5:
			in.op = "delete"
			f = rocketmq.DeleteKV(namespace, in.key)
		}
		began := c.hist.now()
		response, how := c.call(ctx, c.randomPeer(), f)
		value := ""
		if how.responded() && in.op == "get" && response.Code == rocketmq.Success {
			value = response.Fields["value"]
		}
		c.hist.add(c.id, began, in, value, how)
	}
}

// writeKeys writes new keys until ctx ends. No client overwrites or deletes these keys. At the end, every peer must
// have all keys whose writes were acknowledged.
func (cs *clients) writeKeys(ctx context.Context, c *client, _ int) {
	for i := 0; wait(ctx, randomDuration(c.rng, 100*time.Millisecond)); i++ {
		key := fmt.Sprintf("%d.%d", c.id, i)
		if response, how := c.call(ctx, c.randomPeer(), rocketmq.PutKV(keptNamespace, key, key)); how == succeeded && response.Code == rocketmq.Success {
			cs.mu.Lock()
			cs.kept = append(cs.kept, key)
			cs.mu.Unlock()
		}
	}
}

func brokerName(client, epoch int) string { return fmt.Sprintf("b%d-%d", client, epoch) }

// registerBrokers simulates a broker that registers and unregisters again and again. Each registration has a different
// number of queues, so that a route shows from which registration it comes. In each epoch, the broker gets a new name.
func (cs *clients) registerBrokers(ctx context.Context, c *client, i int) {
	var o broker
	for turn := 1; wait(ctx, randomDuration(c.rng, 60*time.Millisecond)); turn++ {
		if name := brokerName(i, c.currentEpoch()); name != o.reg.Broker {
			o = broker{reg: rocketmq.Registration{Cluster: "chaos", Broker: name, Addr: fmt.Sprintf("239.7.%d.%d:10911", i, c.currentEpoch()%250+1), Topics: []string{name, name + "-more"}}}
		}
		if o.conn != nil && o.conn == c.conns[o.at] && c.rng.IntN(4) == 0 {
			o.unregister(ctx, c)
			continue
		}
		o.register(ctx, c, turn)
	}
}

// broker is the state of a simulated broker.
type broker struct {
	reg  rocketmq.Registration
	at   string         // address of the peer that got the last registration
	conn *rocketmq.Conn // connection that sent the last registration; nil if the broker is not registered
	// This field is set if a registration got no response, or was accepted alone. It can take effect later, even after the
	// broker has unregistered over another connection. Then the broker stays registered.
	uncertain bool
}

func (o *broker) register(ctx context.Context, c *client, turn int) {
	addr := c.randomPeer()
	o.reg.Queues, o.reg.Counter = turn, int64(turn)
	in := input{op: "register", key: o.reg.Broker, value: strconv.Itoa(turn)}
	began := c.hist.now()
	response, how := c.call(ctx, addr, o.reg.Frame())
	c.hist.add(c.id, began, in, "", how)
	switch {
	case how == succeeded && response.Code == rocketmq.Success:
		o.at, o.conn = addr, c.conns[addr]
	case how == isolated:
		o.at, o.conn, o.uncertain = addr, c.conns[addr], true
	case how == unknown:
		o.uncertain = true
	}
}

func (o *broker) unregister(ctx context.Context, c *client) {
	in := input{op: "unregister", key: o.reg.Broker, uncertain: o.uncertain, peer: o.at}
	began := c.hist.now()
	_, how := c.call(ctx, o.at, o.reg.Unregister())
	c.hist.add(c.id, began, in, "", how)
	o.conn = nil
	if how == unknown || how == isolated {
		o.uncertain = true
	}
}

// readRoutes requests the routes of the simulated brokers. It records the number of queues in each route, which shows
// from which registration of the broker the route comes.
func (cs *clients) readRoutes(ctx context.Context, c *client, _ int) {
	for wait(ctx, randomDuration(c.rng, 60*time.Millisecond)) {
		in := input{op: "route", key: brokerName(c.rng.IntN(brokerClients), c.currentEpoch())}
		began := c.hist.now()
		response, how := c.call(ctx, c.randomPeer(), rocketmq.RouteOf(in.key))
		value := ""
		if how.responded() && response.Code == rocketmq.Success {
			value = queuesIn(response.Body)
		}
		c.hist.add(c.id, began, in, value, how)
	}
}

// queuesIn returns the number of queues in a route. If the route contains something that no simulated broker registers,
// such as a second broker, queuesIn returns the text of the whole route instead. The linearizability check then fails.
func queuesIn(body []byte) string {
	var route struct {
		BrokerDatas []struct{ BrokerName string }
		QueueDatas  []struct{ ReadQueueNums, WriteQueueNums, Perm int }
	}
	if err := json.Unmarshal(body, &route); err != nil || len(route.QueueDatas) != 1 || len(route.BrokerDatas) != 1 ||
		route.QueueDatas[0].ReadQueueNums != route.QueueDatas[0].WriteQueueNums || route.QueueDatas[0].Perm != 6 {
		return string(body)
	}
	return strconv.Itoa(route.QueueDatas[0].ReadQueueNums)
}
