package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/testutil/rocketmq"
)

const (
	clusterSize     = 10 // number of brokers that have the same topics
	routesPerClient = 5
)

// fleet describes simulated brokers and clients. In each interval, every broker registers all its topics at every
// server, and every client asks one server for its routes. Both are spread evenly over the interval. Each broker and
// each client has its own IP address.
type fleet struct {
	brokers, topics, clients int // topics is the number of topics of each broker
	interval                 time.Duration
	split                    split
	percent                  int  // if not 0, the fleet is irregular: each topic is on this share of the brokers
	isTyped                  bool // a fifth of the topics have a message type other than NORMAL
	hasFullMix               bool // brokers have enableSlaveActingMaster, and half the clients poll TBW102
	hasRSA                   bool // our servers have an RSA certificate, instead of their own ECDSA certificate
	isUnreachable            bool // brokers register an address to which nobody can connect
	busy                     int  // additional plaintext connections that query in a tight loop during a storm
}

// split says how brokers with enableSplitRegistration send their tables. The zero value stands for whole tables.
type split struct {
	size        int  // topics in a part
	countsParts bool // each part has a new data version, as in RocketMQ 5.5.1
}

// table is a cluster's topics in one or more parts. Each is the end of a registration's body, and never changes.
type table [][]byte

// unrest is what happens beside a fleet while it is measured.
type unrest struct {
	hasTool bool // a tool asks for one route after another
	changes int  // changes of a route per second
}

var (
	fleetA = fleet{brokers: 400, topics: 1000, clients: 12000, interval: 15 * time.Second}
	fleetB = fleet{brokers: 300, topics: 10000, clients: 3000, interval: 30 * time.Second}
)

func (f fleet) inParts(size int, countsParts bool) fleet {
	f.split = split{size, countsParts}
	return f
}

func (f fleet) typed() fleet {
	f.isTyped = true
	return f
}

// typeOf scatters the types over the table, because runs of equal topics are cheaper to decode and store.
func (f fleet) typeOf(topic string) string {
	types := []string{"FIFO", "DELAY", "TRANSACTION"}
	if i := int(crc32.ChecksumIEEE([]byte(topic))) % (5 * len(types)); f.isTyped && i < len(types) {
		return types[i]
	}
	return ""
}

func (f fleet) String() string {
	if f.brokers == 0 {
		return fmt.Sprintf("no brokers or clients, for %v", f.interval)
	}
	if f.isIrregular() {
		return fmt.Sprintf("%d topics, each on %d %% of up to %d brokers", f.topics, f.percent, f.brokers)
	}
	if f.clients == 0 {
		return fmt.Sprintf("%d brokers × %d topics", f.brokers, f.topics)
	}
	if f.interval == 0 {
		return fmt.Sprintf("%d clients that ask once", f.clients)
	}
	return fmt.Sprintf("%d brokers × %d topics, %d clients, every %v", f.brokers, f.topics, f.clients, f.interval)
}

func (f fleet) clusters() int {
	if f.isIrregular() {
		return 1
	}
	return f.brokers / clusterSize
}

// fleetTopic returns a name of 16 bytes.
func fleetTopic(cluster, i int) string { return fmt.Sprintf("topic-%03d-%06d", cluster, i) }

func (f fleet) clusterOf(broker int) string {
	if f.isIrregular() {
		broker = 0 // it is one large cluster
	}
	return fmt.Sprintf("cluster-%03d", broker/clusterSize)
}

func brokerName(i int) string { return fmt.Sprintf("broker-%04d", i) }

// brokerFields returns the header fields that identify broker i.
func (f fleet) brokerFields(i int) []byte {
	return fmt.Appendf(nil, `{"clusterName":%q,"brokerName":%q,"brokerId":"0","brokerAddr":%q}`,
		f.clusterOf(i), brokerName(i), brokerAddr(i))
}

func dataVersion(broker, counter int) []byte {
	return fmt.Appendf(nil, `{"counter":%d,"stateVersion":0,"timestamp":%d}`,
		counter, 1700000000000+int64(broker+counter))
}

func brokerAddr(i int) string { return hostOf(brokerNet, i).String() + ":10911" }

func hasBroker(route []byte, i int) bool { return bytes.Contains(route, []byte(`"`+brokerAddr(i)+`"`)) }

// brokersPerTable returns how many consecutive brokers send the same table.
func (f fleet) brokersPerTable() int {
	if f.hasFullMix || f.isIrregular() {
		return 1 // each has its own sync topic, or its own selection of topics
	}
	return clusterSize
}

// encodeTables returns the distinct tables of the brokers.
func (f fleet) encodeTables() []table {
	if f.isIrregular() {
		return f.encodeIrregular()
	}
	tables := make([]table, f.brokers/f.brokersPerTable())
	for c := range tables {
		topics := make([]string, f.topics)
		for i := range topics {
			topics[i] = fleetTopic(c*f.brokersPerTable()/clusterSize, i)
		}
		if f.hasFullMix {
			topics = append(topics, rocketmq.BuiltInTopic, syncTopic(c))
		}
		if f.split.size > 0 { // a built-in topic shows that the parts are not incremental registrations
			topics = slices.Insert(topics, 0, "OFFSET_MOVED_EVENT")
		}
		for part := range slices.Chunk(topics, cmp.Or(f.split.size, len(topics))) {
			tables[c] = append(tables[c], f.encodePart(part))
		}
	}
	return tables
}

// encodePart returns the end of a registration's body, from the topics on.
func (f fleet) encodePart(topics []string) []byte {
	return tableIn(rocketmq.Registration{Topics: topics, Type: f.typeOf})
}

func tableIn(r rocketmq.Registration) []byte {
	body := r.Frame().Body
	return body[bytes.Index(body, []byte(`"topicConfigTable"`)):]
}

// register sends the table of broker i for the given round. It sends each part over all links at once, and waits for
// their responses. The first round is 0.
func (p *play) register(ctx context.Context, i, round int, links ...*link) error {
	parts := p.tables[i/p.brokersPerTable()]
	for k, part := range parts {
		counter := 1
		if p.split.countsParts {
			counter += round*len(parts) + k
		}
		var sending errgroup.Group
		for _, l := range links {
			sending.Go(func() error { return p.registerPart(ctx, l, i, counter, part) })
		}
		if err := sending.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// registerPart sends one registration of broker i. Like a 5.x broker, it writes the current time into the field
// mappingDataVersion, so that no two registrations have the same bytes.
func (f fleet) registerPart(ctx context.Context, l *link, i, counter int, table []byte) error {
	head := fmt.Appendf(nil, `{"filterServerList":[],"topicConfigSerializeWrapper":{`+
		`"dataVersion":%s,`+
		`"mappingDataVersion":{"counter":0,"stateVersion":0,"timestamp":%d},`,
		dataVersion(i, counter), time.Now().UnixMilli())
	crc := crc32.Update(crc32.ChecksumIEEE(head), crc32.IEEETable, table)
	header := map[string]string{
		"clusterName": f.clusterOf(i), "brokerName": brokerName(i), "brokerId": "0",
		"brokerAddr": brokerAddr(i), "haServerAddr": hostOf(brokerNet, i).String() + ":10912",
		"enableActingMaster": "false", "compressed": "false", "bodyCrc32": strconv.Itoa(int(crc & 0x7fffffff)),
	}
	if f.isUnreachable {
		header["brokerAddr"] = unreachableAddr(i)
	}
	if f.hasFullMix {
		header["enableActingMaster"], header["heartbeatTimeoutMillis"] = "true", "10000"
	}
	fields, err := json.Marshal(header)
	if err == nil {
		_, err = l.call(ctx, rocketmq.CodeRegisterBroker, fields, head, table)
	}
	return err
}

// tally counts what happened to the brokers or to the clients of a fleet.
type tally struct {
	mu       sync.Mutex // guards the fields below until the fleet has stopped
	closed   int        // connections that the server has closed
	failed   int
	first    error // why the first request failed
	ownFault error // a failure of the load generator, which makes the measurement worthless
	times    []time.Duration
}

// request counts a request that began at the given time and has just ended.
func (t *tally) request(begin time.Time, err error) {
	took := time.Since(begin)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.times = append(t.times, took)
	if err != nil {
		t.failed, t.first = t.failed+1, cmp.Or(t.first, err)
		if isOwnFault(err) {
			t.ownFault = err
		}
	}
}

// timesSoFar returns the durations of the requests that have ended, in that order.
func (t *tally) timesSoFar() []time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.times)
}

// finish counts the connections of a link that is no longer used.
func (t *tally) finish(l *link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed += l.closed
}

// check logs the first failed request. It returns an error if the load generator itself has failed.
func (t *tally) check(requests string) error {
	if t.failed > 0 {
		progress("%d of %d %s failed, the first with: %v", t.failed, len(t.times), requests, t.first)
	}
	return t.ownFault
}

// play is one run of a fleet against a server or cluster.
type play struct {
	fleet
	unrest
	tables    []table
	intervals float64 // length of the run
	begin     time.Time
	rounds    []int     // of each broker's registrations before begin
	links     [][]*link // of each broker

	running                sync.WaitGroup // brokers, clients and probes; they leave their connections open until the context ends
	registrations, queries tally
	beats                  tally // see sendBeat
}

// at returns the time at which the given number of intervals has passed.
func (p *play) at(intervals float64) time.Time {
	return p.begin.Add(time.Duration(intervals * float64(p.interval)))
}

func (p *play) end() time.Time { return p.at(p.intervals) }

// startBroker starts broker i, which registers at the given servers. Ending ctx has the effect of killing the broker.
func (p *play) startBroker(ctx context.Context, i int, addrs []string) {
	for _, addr := range addrs {
		p.running.Go(func() { p.runBroker(ctx, i, 0, brokerLink(i, addr)) })
	}
}

func brokerLink(i int, addr string) *link {
	return &link{from: hostOf(brokerNet, i), to: addr, timeout: registerTimeout}
}

func brokerLinks(i int, addrs []string) (links []*link) {
	for _, addr := range addrs {
		links = append(links, brokerLink(i, addr))
	}
	return links
}

// runBroker registers broker i over the given links in each interval.
func (p *play) runBroker(ctx context.Context, i, firstRound int, links ...*link) {
	idle := func(until time.Time) bool {
		var waiting sync.WaitGroup
		for _, l := range links {
			waiting.Go(func() { l.idle(ctx, until) })
		}
		waiting.Wait()
		return ctx.Err() == nil
	}
	for n := float64(i) / float64(p.brokers); n < p.intervals && idle(p.at(n)); n++ {
		begin := time.Now()
		if err := p.register(ctx, i, firstRound+int(n), links...); ctx.Err() == nil {
			p.registrations.request(begin, err)
		}
	}
	idle(p.end())
	for _, l := range links {
		p.registrations.finish(l)
	}
}

// client is a simulated client with topics from all over the fleet, which are the same in each run.
type client struct {
	link
	topics   [routesPerClient]string
	clusters [routesPerClient]int // of each topic
}

func (f fleet) newClient(i int, addr string) *client {
	c := &client{from: hostOf(clientNet, i), to: addr, timeout: queryTimeout}
	random := rand.New(rand.NewPCG(uint64(i), 0))
	for k := range c.topics {
		c.clusters[k] = random.IntN(f.clusters())
		c.topics[k] = fleetTopic(c.clusters[k], random.IntN(f.topics))
	}
	return c
}

// turn returns when client i asks for its routes in interval n.
func (p *play) turn(i, n int) time.Time { return p.at(float64(n) + float64(i)/float64(p.clients)) }

// query sends the route queries of a client one after the other, like the Java client.
func (p *play) query(ctx context.Context, c *client, topics []string) {
	for _, topic := range topics {
		begin := time.Now()
		_, err := c.route(ctx, topic)
		if topic == autoCreateTopic && isNoRoute(err) {
			err = nil
		}
		p.queries.request(begin, err)
	}
}

// runClient lets client i ask for its routes in each interval, beginning with the given one.
func (p *play) runClient(ctx context.Context, i int, c *client, first int) {
	defer p.queries.finish(&c.link)
	for n := first; p.turn(i, n).Before(p.end()) && c.idle(ctx, p.turn(i, n)); n++ {
		p.query(ctx, c, c.topics[:])
		if p.hasFullMix && i%2 == 0 {
			p.query(ctx, c, []string{autoCreateTopic})
		}
	}
	c.idle(ctx, p.end())
}
