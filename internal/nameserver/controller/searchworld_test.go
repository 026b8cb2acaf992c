package controller

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// This file connects the real handlers, heartbeats, elector and tables of one peer, which stands for all of them, with
// the brokers of searchbroker_test.go. Races between peers are left to the simulator.

const (
	searchGroup = "a"
	searchTick  = 1700 * time.Millisecond // the longest interval at which heartbeats are steady
)

// worldState is a node of the search.
type worldState struct {
	tables *fsm.State
	index  uint64
	uptime time.Duration
	memory peerMemory // only while the state is not loaded

	brokers                  [3]modelBroker
	acked                    string // without the messages that were given up
	written, losses, repairs int
	hasForgotten             bool // the peers have gone down with a broker, and have lost what they had heard of it
	path                     *pathStep
}

type world struct {
	peers []api.Member
	worldState
	searchCase
	beats    *Heartbeats
	handlers *Handlers
	leader   *electorTerm

	isAdminActing bool
	found         func(outcome)

	mu      sync.Mutex // guards notices
	notices []func()
}

func newWorld(c searchCase, found func(outcome)) *world {
	w := &world{searchCase: c, found: found}
	w.tables, w.uptime, w.path = fsm.New().State(), time.Minute, new(pathStep)
	w.apply(fsm.ChangeSettings(map[string]string{"enableControllerInNamesrv": "true"}).Encode(fsm.Level))
	client, log := brokerclient.New(brokerclient.Config{Pooled: w}), hclog.NewNullLogger()
	w.beats = NewHeartbeats(w, w)
	w.handlers = NewHandlers(Config{
		Store: w, Raft: w, Heartbeats: w.beats, Brokers: client, Logger: log,
		Audit: func(string, *remoting.Conn, error, ...any) {}, Failure: func(err error) *protocol.Command { panic(err) },
	})
	w.leader = &electorTerm{Elector: NewElector(w, w.beats, client, log), node: w}
	for i := range w.brokers {
		w.brokers[i].master, w.brokers[i].isRetired = none, i >= c.size
	}
	return w
}

// The clock, and the Raft cluster, whose commands take no time.

func (w *world) Now() time.Duration                           { return w.uptime }
func (*world) LastPause() (length, ago time.Duration)         { return 0, 0 }
func (w *world) State() *fsm.State                            { return w.tables }
func (w *world) UpToDate(context.Context) (*fsm.State, error) { return w.tables, nil }
func (*world) IsIsolated() bool                               { return false }
func (*world) MemberIDs() []string                            { return []string{"n"} }
func (*world) ReplicaIDs() []string                           { return nil }
func (*world) MemberID() string                               { return "n" }
func (*world) RoundTrip() time.Duration                       { return 250 * time.Millisecond }
func (w *world) KnownMembers() []api.Member                   { return w.peers }
func (*world) FeatureLevel() uint32                           { return fsm.Level }
func (w *world) record() *masters.Record                      { return w.tables.MasterRecord(searchGroup) }

func (w *world) Change(_ context.Context, p fsm.Proposal, _ func(*fsm.State) bool) (fsm.Result, error) {
	return w.apply(p.Encode(fsm.Level)), nil
}

func (w *world) ProposeInTerm(_ context.Context, _ uint64, command []byte) ([]byte, error) {
	return fsm.EncodeResult(w.apply(command)), nil
}

func (w *world) apply(encoded []byte) (res fsm.Result) {
	c, err := fsm.Decode(encoded)
	if err != nil {
		panic(err)
	}
	before := w.record()
	w.index++
	w.tables, res = w.tables.Step(c.LoggedAt(fsm.Level).(fsm.Command), w.index, int64(w.index)*100_000)
	if after := w.record(); before != nil && after != nil && after.Master != 0 && after.MasterEpoch != before.MasterEpoch {
		w.checkElection(before, after)
	}
	return res
}

func (w *world) Call(_ context.Context, _ string, payload []byte) ([]byte, error) {
	m := new(peerpb.Message)
	if err := proto.Unmarshal(payload, m); err != nil {
		return nil, err
	}
	if m.GetSuspects() != nil {
		w.scan()
		return nil, nil
	}
	return proto.Marshal(w.beats.Respond(m.GetGroups()))
}

// scan is electorTerm.scan without its goroutines.
func (w *world) scan() {
	ctx := context.Background()
	if groups := w.leader.due(ctx, w.tables); len(groups) > 0 {
		known := w.beats.of(w.record())
		w.leader.replaceMaster(ctx, searchGroup, known)
		w.leader.commitLostMembers(ctx, groups, []map[int64]BrokerStatus{known})
	}
	w.deliver()
}

// deliver finishes the peer's background work, and lets the brokers read its notices.
func (w *world) deliver() {
	for len(w.beats.others) > 0 {
		w.handlers.welcome(context.Background(), <-w.beats.others)
	}
	synctest.Wait()
	notices := w.notices
	w.notices = nil
	for _, notice := range notices {
		notice()
	}
}

func (w *world) ticks(n int, doesReplicate bool) {
	for range n {
		w.tick(doesReplicate)
	}
}

func (w *world) tick(doesReplicate bool) {
	w.uptime += searchTick
	for i := range w.size {
		b := &w.brokers[i]
		b.idle = max(b.idle-1, 0)
		switch {
		case b.isRunning:
			w.beat(i)
		case b.isUp && b.idle == 0:
			w.askForRole(i, false)
		}
	}
	w.scan()
	for i := range w.size {
		if doesReplicate && w.canReplicate(i) {
			w.replicate(i, 99)
		}
	}
}

// settle lets all timeouts pass.
func (w *world) settle() {
	w.ticks(7, true)
	for i := range w.size {
		switch b := &w.brokers[i]; {
		case b.isRunning:
			w.takeRole(i, w.ask(i, w.handlers.replicaInfo))
			w.reportInSync(i)
		case !b.isUp && b.isListed:
			w.unlist(i)
		}
	}
	w.ticks(4, true)
}

func (w *world) changeLeader() {
	w.leader.checkedInSync.Clear()
	w.leader.unclear = nil
	w.leader.repeatNotices(context.Background())
	w.scan()
}

// recorded returns what the peer knows about the members' logs.
func (w *world) recorded() masters.Offsets {
	if w.record() == nil {
		return nil
	}
	return withBuffers(w.record(), w.beats.of(w.record())).Had
}

func (w *world) restartPeers() {
	before := w.recorded()
	isUnnoticed := func(b modelBroker) bool { return b.hasCrashed && w.beats.isAlive(searchGroup, b.id) }
	missesCrash := slices.ContainsFunc(w.brokers[:], isUnnoticed)
	s := w.save()
	s.memory, s.uptime = peerMemory{}, time.Second
	w.load(s)
	for i := range w.size {
		w.connect(i)
	}
	w.changeLeader()
	w.ticks(2, false)
	w.hasForgotten = w.hasForgotten || missesCrash && !maps.Equal(before, w.recorded())
}

func (w *world) checkpoint() {
	w.leader.commit(context.Background(), w.leader.collectProgress(context.Background()))
}
