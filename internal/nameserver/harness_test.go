package nameserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/pauseclock"
	"namesrv/internal/util/sysio"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// The tests of this package are parallel, except those that look at the heap or at goroutine stacks, measure time, or send
// so much data that the requests of other tests could run out of time.
func TestMain(m *testing.M) {
	// The tests invent host names, which must not reach a DNS server.
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }}
	goleak.VerifyTestMain(m)
}

// fakeRaft simulates the Raft cluster. It applies commands immediately, or fails as the test demands.
type fakeRaft struct {
	tables *store.Tables

	setting sync.Mutex // held by set, in addition to mu

	mu        sync.Mutex
	index     uint64
	logged    [][]byte
	lone      bool
	leased    bool
	confirmed bool
	restored  bool  // the tables were restored from the disk
	confirm   error // error that ReadIndex returns
	propose   error // error that Propose returns
	apply     bool  // apply the command even if Propose returns an error
	most      int   // number of log entries after which Propose fails for lack of a leader; 0 means no limit
	refuse    map[string]bool
	seen      []string
	applied   func()               // called after each command, while mu is locked; can be nil
	elect     func(command []byte) // called before the leader proposes a command; can be nil
	reading   func()               // called before ReadIndex returns, while mu is locked; can be nil
	marked    func()               // called after a registration was marked for removal; can be nil
	replicas  func(*peerpb.GroupQuery) *peerpb.GroupResponse
	suspects  func(*peerpb.Suspects) // called when a peer reports that brokers of the controller may be gone; can be nil
}

func (g *fakeRaft) Propose(_ context.Context, command []byte) ([]byte, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if string(command) == string(fsm.DoNothing().Encode(fsm.Level)) { // the response to the command before it was lost
		return nil, g.confirm
	}
	if g.propose != nil && !g.apply {
		return nil, g.propose
	}
	if g.most > 0 && len(g.logged) >= g.most {
		return nil, cluster.ErrNoLeader
	}
	g.index++
	g.logged = append(g.logged, command)
	res, err := applyTo(g.tables, g.index, command)
	if err == nil {
		err = g.propose
	}
	if g.applied != nil {
		g.applied()
	}
	return res, err
}

// ProposeInTerm ignores the term, because the leader of the simulated cluster never changes.
func (g *fakeRaft) ProposeInTerm(ctx context.Context, _ uint64, command []byte) ([]byte, error) {
	if g.elect != nil {
		g.elect(command)
	}
	return g.Propose(ctx, command)
}

// applyTo decodes a command and applies it to the replicated tables.
func applyTo(tables *store.Tables, index uint64, command []byte) ([]byte, error) {
	c, err := tables.Decode(command)
	if err != nil {
		return nil, err
	}
	return tables.Apply(index, time.Now(), c), nil
}

func (g *fakeRaft) ReadIndex(_ context.Context, seen ...string) (bool, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen = append(g.seen, seen...)
	if g.reading != nil {
		g.reading()
	}
	expiring := false
	for _, k := range seen {
		expiring = expiring || g.refuse[k] || g.tables.State().RegisteredByKey(k) == nil
	}
	return expiring, g.confirm
}

// Call answers messages as the Raft leader would. If a message asks the leader to mark a registration for removal, the
// answer says that this is done.
func (g *fakeRaft) Call(_ context.Context, _ string, message []byte) ([]byte, error) {
	var m peerpb.Message
	if err := proto.Unmarshal(message, &m); err != nil {
		return nil, err
	}
	if m.GetJournal() != nil {
		return nil, cluster.ErrNoLeader
	}
	if m.GetGroups() != nil {
		return proto.Marshal(g.replicas(m.GetGroups()))
	}
	if m.GetSuspects() != nil && g.suspects != nil {
		g.suspects(m.GetSuspects())
		return nil, nil
	}
	if g.marked != nil {
		g.marked()
	}
	return proto.Marshal(&peerpb.Marked{Done: true})
}

func (*fakeRaft) HasRespondedSince(string, time.Time) bool { return false }

func (g *fakeRaft) ReplicaIDs() []string     { return nil }
func (g *fakeRaft) RoundTrip() time.Duration { return 250 * time.Millisecond }

func (g *fakeRaft) MemberIDs() []string { return []string{"n1"} }
func (g *fakeRaft) MemberID() string    { return "n1" }
func (g *fakeRaft) KnownMembers() []api.Member {
	return []api.Member{{ID: "n1", Member: "n1", Client: "127.0.0.1:9876", Leader: true}}
}

func (g *fakeRaft) UseLease() bool { return g.locked(func() bool { return g.leased }) }

func (g *fakeRaft) AfterReadIndex(done func(error)) {
	go func() {
		_, err := g.ReadIndex(context.Background())
		done(err)
	}()
}

func (g *fakeRaft) IsIsolated() bool {
	return g.locked(func() bool { return errors.Is(g.confirm, cluster.ErrNoLeader) })
}

func (g *fakeRaft) IsSoleMember() bool { return g.locked(func() bool { return g.lone }) }

// HasBeenUpToDate does not wait for running changes, like that of a real node.
func (g *fakeRaft) HasBeenUpToDate() bool {
	g.setting.Lock()
	defer g.setting.Unlock()
	return g.confirmed
}

func (g *fakeRaft) HasLastKnownState() bool {
	return g.locked(func() bool { return g.confirmed || g.restored })
}

func (g *fakeRaft) locked(f func() bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return f()
}

func (g *fakeRaft) FeatureLevel() uint32 { return fsm.Level }

func (g *fakeRaft) Applied() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.index
}

func (g *fakeRaft) set(f func(*fakeRaft)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.setting.Lock()
	defer g.setting.Unlock()
	f(g)
}

func (g *fakeRaft) entries() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.logged)
}

// rig is a name server under test that clients can reach over TCP.
type rig struct {
	t        testing.TB
	raft     *fakeRaft
	tables   *store.Tables
	sessions *Sessions
	service  *Service
	addr     string
	server   *remoting.Server
	pools    Pools                         // pools of the server that serve has started
	maxConns int                           // limit of the server that serve starts; 0 means no limit
	newest   atomic.Pointer[remoting.Conn] // connection that the server accepted last
}

func newRig(t testing.TB, change ...func(*Config)) *rig {
	t.Helper()
	tables := store.NewTables()
	r := &rig{t: t, tables: tables, sessions: NewSessions(tables, runClock(t), clientOf(noBrokers{})), raft: &fakeRaft{tables: tables, confirmed: true, index: 1}}
	r.raft.replicas = r.sessions.heartbeats.Respond
	cfg := Config{Logger: hclog.NewNullLogger()}
	for _, f := range change {
		f(&cfg)
	}
	r.service = NewService(cfg, tables, r.raft, r.sessions)
	r.serve(t)
	return r
}

func clientOf(t brokerclient.Transport) *brokerclient.Client {
	return brokerclient.New(brokerclient.Config{Pooled: t})
}

// noBrokers is a network in which every broker refuses connections.
type noBrokers struct{}

func (noBrokers) InvokeSync(context.Context, string, *protocol.Command) (*protocol.Command, error) {
	return nil, sysio.ECONNREFUSED
}

// runClock returns a clock that runs until the test ends.
func runClock(t testing.TB) *pauseclock.Clock {
	clock, done := pauseclock.NewClock(), make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	go func() { defer close(done); clock.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	return clock
}

// serve runs the name server on a free port until the test ends.
func (r *rig) serve(t testing.TB) {
	t.Helper()
	r.serveWith(t, Pools{Routes: remoting.NewPool("routes", 64, 1000), Lists: remoting.NewPool("lists", 8, 1000), Default: remoting.NewPool("default", 64, 1000)})
}

func (r *rig) serveWith(t testing.TB, pools Pools) {
	t.Helper()
	r.pools = pools
	server := remoting.NewServer(remoting.ServerConfig{
		Processors: r.service.Processors(r.pools), Default: r.service.Default(r.pools),
		IsUpToDate: r.service.IsUpToDate, Refresh: r.service.Refresh, Idle: r.service.IdleTimeout,
		MaxConns: r.maxConns, Memory: remoting.DefaultMemory, Logger: hclog.NewNullLogger(), OnRequest: func(_, _ protocol.Code, _ time.Duration) {},
		OnEvent: func(kind remoting.EventKind, c *remoting.Conn) {
			if kind == remoting.Connected {
				r.newest.Store(c)
			}
			r.service.OnEvent(kind, c)
		},
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r.server, r.addr = server, l.Addr().String()
	done := make(chan struct{})
	go func() { defer close(done); server.Serve(l) }()
	t.Cleanup(func() { server.Close(); <-done })
}

// client is a RocketMQ client with one connection to the name server under test.
type client struct {
	*remoting.Client
	r *rig
}

func (r *rig) dial() *client {
	c := &client{Client: remoting.NewClient(remoting.ClientConfig{Timeout: time.Minute}), r: r}
	r.t.Cleanup(c.Close)
	return c
}

// enableOrders changes a setting, so that routes contain the configurations of ordered topics.
func (r *rig) enableOrders() {
	r.t.Helper()
	if err := r.service.SetSettings(context.Background(), map[string]string{"orderMessageEnable": "true"}); err != nil {
		r.t.Fatal(err)
	}
}

// dialFrom returns a client on another host.
func (r *rig) dialFrom(ip string) *client {
	if l, err := net.Listen("tcp", net.JoinHostPort(ip, "0")); errors.Is(err, sysio.EADDRNOTAVAIL) && runtime.GOOS != "linux" {
		r.t.Skipf("needs the loopback address %s; on macOS: sudo ifconfig lo0 alias %[1]s", ip)
	} else if err == nil {
		_ = l.Close()
	}
	c := &client{r: r, Client: remoting.NewClient(remoting.ClientConfig{Dial: func(ctx context.Context, addr string) (net.Conn, error) {
		return (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(ip)}}).DialContext(ctx, "tcp", addr)
	}})}
	r.t.Cleanup(c.Close)
	return c
}

type fields = map[string]string

func (c *client) call(code protocol.Code, ext fields, body ...byte) *protocol.Command {
	c.r.t.Helper()
	return c.send(&protocol.Command{Code: code, ExtFields: ext, Body: body, Version: protocol.Version})
}

func (c *client) send(req *protocol.Command) *protocol.Command {
	c.r.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute) // large frames are slow with the race detector
	defer cancel()
	res, err := c.InvokeSync(ctx, c.r.addr, req)
	if err != nil {
		c.r.t.Fatalf("code %d: %v", req.Code, err)
	}
	return res
}

func (c *client) want(code protocol.Code, req protocol.Code, ext fields, body ...byte) *protocol.Command {
	c.r.t.Helper()
	res := c.call(req, ext, body...)
	if res.Code != code {
		c.r.t.Fatalf("request %d answered with %d %q, want %d", req, res.Code, res.Remark, code)
	}
	return res
}

// broker contains the values that a broker sends when it registers.
type broker struct {
	cluster, name, addr string
	id                  int
	counter             int64
	epoch               int64 // epoch in which a controller has elected the broker as master; 0 without a controller
	topics              []string
	extra               fields
}

func (b broker) request() *protocol.Command {
	table := map[string]any{}
	for _, t := range b.topics {
		table[t] = map[string]any{"topicName": t, "readQueueNums": 8, "writeQueueNums": 8, "perm": 6, "topicFilterType": "SINGLE_TAG", "topicSysFlag": 0, "order": false, "attributes": map[string]string{}}
	}
	body, err := json.Marshal(map[string]any{"filterServerList": []string{}, "topicConfigSerializeWrapper": map[string]any{
		"dataVersion": map[string]int64{"counter": b.counter, "stateVersion": b.epoch, "timestamp": 5}, "topicConfigTable": table, "topicQueueMappingInfoMap": map[string]any{}}})
	if err != nil {
		panic(err)
	}
	ext := fields{"brokerName": b.name, "brokerAddr": b.addr, "clusterName": b.cluster, "haServerAddr": b.addr + "1", "brokerId": strconv.Itoa(b.id),
		"enableActingMaster": "false", "compressed": "false", "bodyCrc32": strconv.Itoa(int(crc32.ChecksumIEEE(body) & 0x7fffffff))}
	maps.Copy(ext, b.extra)
	return &protocol.Command{Code: protocol.RegisterBroker, ExtFields: ext, Body: body, Version: protocol.Version}
}

func (b broker) key() string { return fsm.Key(b.cluster, b.name, b.addr) }

func (b broker) unregister() fields {
	return fields{"brokerName": b.name, "brokerAddr": b.addr, "clusterName": b.cluster, "brokerId": strconv.Itoa(b.id)}
}

func (c *client) register(b broker) *protocol.Command {
	c.r.t.Helper()
	res := c.send(b.request())
	if res.Code != protocol.Success {
		c.r.t.Fatalf("registration answered with %d %q", res.Code, res.Remark)
	}
	return res
}

func master(topics ...string) broker {
	return broker{cluster: "c", name: "b", addr: "10.0.0.1:10911", counter: 1, topics: topics}
}

func manyTopics(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("topic-%05d", i)
	}
	return names
}
