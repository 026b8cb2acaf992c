package simulator

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/simulator/network"
)

// The brokers keep the rhythm and the time limits of RocketMQ 5.5.0.

const (
	cluster     = "simulated"
	sharedTopic = "shared"                      // every group has it, so its route lists all brokers
	syncPrefix  = "rmq_sys_SYNC_BROKER_MEMBER_" // and the group's name: the topic whose route lists its members

	registerPeriod = 30 * time.Second
	registerLimit  = 24 * time.Second
	bootTime       = 3 * time.Second
	partSize       = 3 // splitRegistrationSize
)

// remarkIncremental rejects a registration with a single topic if no broker has its ID yet, as in Apache's server.
const remarkIncremental = "register broker failed"

// builtInTopics are some of the topics that every broker creates by itself.
var builtInTopics = []string{"OFFSET_MOVED_EVENT", "SCHEDULE_TOPIC_XXXX", "SELF_TEST_TOPIC"}

// group is the brokers with one name. Its slaves have the topics of the master at once.
type group struct {
	Group
	name    string
	brokers []*broker
	knows   []*peer
	topics  []string
	created int           // number of topics so far
	queues  int           // of the topic with the name of the group; 0 means defaultQueues
	store   int64         // number of times that the master has lost its store
	version int64         // counter of the data version
	admin   chan struct{} // puts the changes of administrators in order
	groupTruth
	topicTruth
}

// broker is a broker with its files.
type broker struct {
	w        *world
	name     string
	group    *group
	host     *network.Host
	port     int
	settings Settings
	log      messageLog
	uncut    logEnd     // where its log ended before it last lost messages
	id       int        // configured, or given by the controller
	halts    int        // number of faults that keep the broker down
	run      *brokerRun // the last one, which may have ended
}

// brokerRun is one process of a broker.
type brokerRun struct {
	*process
	*broker
	w           *world
	addr        string
	role        int           // the ID with which it registers: 0 for the master
	isOnline    bool          // it has begun to register, and is not stopping
	available   []*peer       // connected at the last scan
	chosen      int           // index of the peer that gets the requests for any name server
	registering chan struct{} // Java sends one registration at a time
	threads     threadPool
	tablesSent  int
	partsSent   int64  // each advances the data version, which the broker does not store
	copiesFrom  string // address of the master in the first response to the last registration
	minAddr     string // of the broker with the lowest ID, according to the last notification
	replica
	brokerTruth
	orphanTruth
}

func (w *world) addGroup(name string, spec Group) *group {
	g := &group{Group: spec, name: name, knows: w.peers, topics: []string{sharedTopic, name}, admin: make(chan struct{}, 1)}
	g.masters, g.deleted = make(map[int]int), make(map[string]*fact)
	g.edited = make(map[string]time.Time)
	if g.Knows != "" {
		g.knows = []*peer{w.peer(g.Knows)}
	}
	for i := range 1 + g.Slaves {
		b := &broker{w: w, name: fmt.Sprint(name, i), group: g, port: 10911 + 10*len(w.brokers), id: i}
		if i < len(g.Settings) {
			b.settings = g.Settings[i]
		}
		if g.Mode == Controlled {
			b.id = 0
		}
		if i == 0 && g.On != "" {
			b.host = w.peer(g.On).host
		} else {
			b.host = w.net.AddHost(b.name, len(w.brokers)%w.Sites)
		}
		g.brokers, w.brokers = append(g.brokers, b), append(w.brokers, b)
	}
	w.groups = append(w.groups, g)
	return g
}

func (g *group) String() string          { return g.name }
func (b *broker) String() string         { return b.name }
func (b *broker) machine() *network.Host { return b.host }

// isAlive reports whether the broker would serve a client now.
func (b *broker) isAlive() bool { return b.run.isOnline && b.run.resumed == nil }

// timeout is how long a name server waits for the next request of a broker.
func (g *group) timeout() time.Duration {
	if g.Mode == Acting {
		return 10 * time.Second
	}
	return 2 * time.Minute
}

// master returns the live broker that acts as master in the newest epoch, or nil.
func (g *group) master() *brokerRun {
	for _, b := range g.brokers {
		if b.isAlive() && b.run.role == 0 && b.run.epoch == g.epoch {
			return b.run
		}
	}
	return nil
}

func (b *broker) start(after time.Duration) {
	r := &brokerRun{process: b.w.newProcess(b.host), broker: b, w: b.w, addr: fmt.Sprint(b.host.IP, ":", b.port), role: b.id,
		chosen: b.w.rng.IntN(len(b.group.knows)), registering: make(chan struct{}, 1)}
	r.begin(b.run)
	if b.run != nil {
		b.run.cancel() // it may still be stopping
	}
	b.run = r
	b.w.spawn(func() {
		if r.sleep(after) {
			r.boot()
		}
	})
}

func (r *brokerRun) boot() {
	l, err := r.Listen(net.ListenConfig{}, r.addr)
	must(err)
	if r.group.Firewalled {
		r.host.Block(uint16(r.port))
	}
	r.booted()
	go func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			r.w.spawn(func() { r.read(&conn{Conn: nc.(*network.Conn)}, r.serve) })
		}
	}()
	for _, p := range r.group.knows {
		r.every(0, 3*time.Second, func() { r.scan(p) })
	}
	if !r.sleep(100*time.Millisecond) || r.group.Mode == Controlled && !r.joinController() || !r.ended.IsZero() {
		return
	}
	r.isOnline = true
	r.note("is online at %s", r.addr)
	r.w.spawn(r.register)
	r.every(10*time.Second, r.settings.period(), r.register)
	r.every(10*time.Second, 5*time.Second, func() { r.queryAny(rocketmq.ClusterInfo()) })
	if r.group.Mode == Acting {
		r.every(time.Second, time.Second, r.sendHeartbeat)
		r.every(time.Second, time.Second, r.queryForMembers)
	}
}

func (r *brokerRun) sendHeartbeat() {
	if r.group.Uses904 {
		r.tellAll(r.registration().Heartbeat())
	} else {
		r.tellAll(r.registration().QueryDataVersion())
	}
}

// queryForMembers asks who is in the group. A slave that finds no master in the response begins to act as one.
func (r *brokerRun) queryForMembers() {
	if r.group.Uses904 {
		r.queryAny(rocketmq.MemberGroupOf(cluster, r.group.name))
		return
	}
	topic := syncPrefix + r.group.name
	if response := r.queryAny(rocketmq.RouteOf(topic)); response.Frame != nil {
		r.w.checkMembers(r.group, route{response, topic, r.w.parseRoute(response.Body)})
	}
}

func (r *brokerRun) note(format string, args ...any) {
	r.w.timeline.add(r.name, fmt.Sprintf(format, args...))
}

// scan makes sure that there is a connection to a peer, if possible.
func (r *brokerRun) scan(p *peer) {
	isConnected := r.connect(p) != nil
	r.available = slices.DeleteFunc(slices.Clone(r.available), func(other *peer) bool { return other == p })
	if isConnected {
		r.available = append(r.available, p)
	}
}

// queryAny asks the chosen peer, and chooses the next one if there is no response.
func (r *brokerRun) queryAny(f *rocketmq.Frame) reply {
	response := r.call(r.group.knows[r.chosen], f)
	if response.Frame == nil {
		r.chosen = (r.chosen + 1) % len(r.group.knows)
	}
	return response
}

func (r *brokerRun) tellAll(f *rocketmq.Frame) {
	f.Flag, f.Language = isOneWay, "JAVA"
	encoded := f.Encode()
	for _, p := range r.available {
		r.threads.runQuick(func() {
			if c := r.conns[p]; c != nil {
				r.renewed[p] = time.Now()
				_, _ = c.Write(encoded)
			}
		})
	}
}

// queryAll sends a request to all available peers, as far as there are threads, and waits for all.
func (r *brokerRun) queryAll(limit time.Duration, f *rocketmq.Frame, each func(reply)) {
	var querying sync.WaitGroup
	for _, p := range r.available {
		querying.Add(1)
		r.threads.run(r.w, func() {
			defer querying.Done()
			if f.Code != rocketmq.CodeRegisterTopic {
				r.renewed[p] = time.Now()
			}
			each(r.callWithin(limit, p, f))
		})
	}
	r.w.unlocked(querying.Wait)
}

func (r *brokerRun) registration() rocketmq.Registration {
	g := r.group
	reg := rocketmq.Registration{Cluster: cluster, Broker: g.name, Addr: r.addr, ID: r.role,
		Topics: slices.Concat(g.topics, builtInTopics), Counter: g.version, LaterMS: g.store*1000 + g.version, Epoch: r.epoch}
	if g.Splits {
		reg.Topics = slices.Concat(builtInTopics[:1], g.topics, builtInTopics[1:]) // no part has all built-in topics
	}
	if g.Splits && g.Release != keepsDataVersion {
		reg.Counter, reg.LaterMS = g.version+r.partsSent, time.Since(r.w.began).Milliseconds()
	}
	if g.HasFIFO {
		reg.Type = func(topic string) string { return map[string]string{g.name: "FIFO"}[topic] }
	}
	if g.Mode == Acting {
		reg.TimeoutMS = g.timeout().Milliseconds()
		reg.Topics = append(reg.Topics, syncPrefix+g.name)
	}
	return reg
}

func (r *brokerRun) frameOf(reg rocketmq.Registration) *rocketmq.Frame {
	reg.Changed, reg.Queues = slices.Index(reg.Topics, r.group.name), r.group.queues
	reg.Compressed = r.settings.Compresses
	if r.group.Release == resetsStateVersion {
		reg.Epoch = 0
	}
	f := reg.Frame()
	f.Fields["enableActingMaster"] = strconv.FormatBool(r.group.Mode == Acting)
	return f
}

// register sends the whole table of topics, unless the broker asks first and no peer needs it.
func (r *brokerRun) register() {
	r.w.inTurn(r.registering, func() {
		if !r.runs() || !r.isOnline {
			return
		}
		if reg := r.registration(); r.group.Splits {
			r.registerInParts(reg)
		} else if !r.settings.QueriesFirst || r.tablesSent == 0 || r.needsToRegister(reg) {
			r.tablesSent++
			r.sendRegistration(reg, func(response reply) { r.registered(reg, response) })
		}
	})
}

// needsToRegister sends request 322 to all peers. As in Java, no response counts as "changed", and an error does not.
func (r *brokerRun) needsToRegister(reg rocketmq.Registration) (isChanged bool) {
	r.queryAll(r.settings.registerTimeout(), reg.QueryDataVersion(), func(response reply) {
		if response.Frame == nil || response.Fields["changed"] == "true" {
			isChanged = true
		} else if response.isOK() {
			r.note("need not register at %s", response.from)
			r.registered(reg, response) // the peer claims to have this table, so the same checks apply
		}
	})
	return isChanged && r.runs() && r.isOnline
}

// registerInParts sends each part to all peers, and waits for them before it sends the next.
func (r *brokerRun) registerInParts(whole rocketmq.Registration) {
	accepted := make(map[*conn][]string) // topics by connection
	began := time.Now()
	size := cmp.Or(r.settings.PartSize, partSize)
	parts := slices.Collect(slices.Chunk(whole.Topics, size))
	if len(whole.Topics)%size == 0 {
		parts = append(parts, nil) // Java sends the remainder even if it is empty
	}
	for _, topics := range parts {
		if !r.runs() || !r.isOnline {
			return
		}
		if latest(r.w.tablesLost, r.started).After(began) {
			clear(accepted) // a restore, or the broker's removal while it hung, has undone the earlier parts
		}
		r.partsSent++
		part := r.registration()
		part.Topics = topics
		r.sendRegistration(part, func(response reply) {
			if len(topics) == 1 && response.Frame != nil && response.Remark == remarkIncremental {
				r.note("registers a part with one topic as %d at %s: %s", part.ID, response.from, response)
				return // the earlier listing stays
			}
			soFar := part
			if c := r.conns[response.from]; c != nil && response.Frame != nil {
				accepted[c] = slices.Concat(accepted[c], topics)
				soFar.Topics = accepted[c]
			}
			r.registered(soFar, response)
		})
	}
}

// sendRegistration sends a registration to all peers. A slave uses the first successful response.
func (r *brokerRun) sendRegistration(reg rocketmq.Registration, each func(reply)) {
	var first *rocketmq.Frame
	r.queryAll(r.settings.registerTimeout(), r.frameOf(reg), func(response reply) {
		if each(response); first == nil && response.isOK() {
			first = response.Frame
		}
	})
	if first != nil && first.Fields["masterAddr"] != "" {
		r.copiesFrom = first.Fields["masterAddr"]
	}
}

func (b *broker) halt(how ending) (restart func()) {
	b.halts++
	r := b.run
	if how == stopped && !b.isAlive() {
		how = killed
	}
	r.dies(how)
	r.isOnline = false
	switch how {
	case stopped:
		b.w.spawn(r.unregister)
	case vanished:
		r.Vanish()
		r.cancel()
	case killed:
		r.Kill()
		r.cancel()
	}
	return func() {
		if b.halts--; b.halts == 0 {
			b.start(bootTime)
		}
	}
}

func (r *brokerRun) unregister() {
	for _, p := range r.group.knows {
		p.leftAt = time.Now()
		r.unregistered(r.call(p, r.registration().Unregister()))
	}
	r.cancel()
}

func (b *broker) forget() {
	b.run.Forget()
	b.run.forgotten = time.Now()
}
