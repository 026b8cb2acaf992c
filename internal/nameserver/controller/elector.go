package controller

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/panics"
	"namesrv/remoting/protocol"
)

const (
	// scanInterval is the time between two checks of all masters. A master that has closed its connection is replaced earlier.
	scanInterval = time.Second

	electTrips   = 40 // round trips of the Raft profile for one election, enough for a switchover in which each response comes late
	maxElections = 64 // maximum number of elections that one scan runs at the same time
)

// Elector replaces masters that are gone, and finishes switchovers. It works while this peer is the Raft leader.
type Elector struct {
	tables     Tables
	heartbeats *Heartbeats
	notices    *notifier
	log        hclog.Logger
	elections  loglimit.Limit // limits the log lines about new masters
	failures   loglimit.Limit // limits the log lines about groups without a new master

	wake chan struct{} // holds an element if Lead must look for dead masters at once

	replaced atomic.Uint64    // number of masters that this peer has replaced while it was the leader
	pending  masterlessGroups // groups that need a new master; empty unless this peer leads

	mu       sync.Mutex          // this mutex guards the field below
	suspects map[string]struct{} // groups that Lead must check, because a peer has noticed that one of their brokers is gone
}

// NewElector returns an Elector that does nothing until Lead is called.
func NewElector(tables Tables, heartbeats *Heartbeats, brokers *brokerclient.Client, log hclog.Logger) *Elector {
	return &Elector{tables: tables, heartbeats: heartbeats, notices: newNotices(brokers), log: log,
		wake: make(chan struct{}, 1), suspects: make(map[string]struct{})}
}

// Suspect makes the leader check some groups at once, because another peer has noticed that one of their brokers is gone.
func (e *Elector) Suspect(groups []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, name := range groups {
		if e.tables.State().MasterRecord(name) != nil {
			e.suspects[name] = struct{}{}
		}
	}
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// Leadership contains the methods of the Raft cluster that the leader needs to replace masters. cluster.Node implements
// it.
type Leadership interface {
	peerrpc.Members
	// ProposeInTerm writes a command to the Raft log. The command has no effect if it is committed in a later term than
	// the given one.
	ProposeInTerm(ctx context.Context, term uint64, command []byte) ([]byte, error)
	FeatureLevel() uint32
}

// Lead replaces masters that are gone. It returns when ctx ends. The parameter term is the Raft term in which this peer
// is the leader.
func (e *Elector) Lead(ctx context.Context, node Leadership, term uint64) {
	t := &electorTerm{Elector: e, node: node, term: term}
	tick := time.NewTicker(scanInterval)
	defer tick.Stop()
	defer e.pending.clear()
	defer t.running.Wait()
	t.running.Go(func() { t.repeatNotices(ctx) })
	t.running.Go(func() { t.commitCheckpoints(ctx) })
	for {
		_ = panics.Catch(e.log, "find masters that are gone", func() { t.scan(ctx) })
		select {
		case <-ctx.Done():
			return
		case <-e.wake:
		case <-tick.C:
		}
	}
}

// electorTerm contains the data of an Elector for one Raft term.
type electorTerm struct {
	*Elector
	node    Leadership
	term    uint64
	running sync.WaitGroup // elections that have not ended yet

	// unclear contains the groups that need time to settle before the leader acts: inherited ones (masters.Record.Inherited),
	// and those for which epochAsSlave is not 0. The value is the time at which this leader first saw the group in that state.
	unclear map[string]time.Duration

	checkedInSync sync.Map // by group, the sync epoch that commitLostMembers has last dealt with
}

// scan begins an election in each broker group whose master is gone. It does not wait for the elections to end, so that
// a slow one does not delay those of the next scan.
func (t *electorTerm) scan(ctx context.Context) {
	state := t.tables.State()
	if !state.Settings().EnableControllerInNamesrv {
		return
	}
	if groups := t.pending.begin(t.due(ctx, state)); len(groups) > 0 {
		t.running.Go(func() { t.replaceMasters(ctx, groups) })
	}
}

func (t *electorTerm) replaceMasters(ctx context.Context, groups []string) {
	known := queryAll(ctx, t.node, groups)
	ctx, cancel := context.WithTimeout(ctx, electTrips*t.node.RoundTrip())
	defer cancel()
	var running errgroup.Group
	running.SetLimit(maxElections)
	for i, name := range groups {
		running.Go(func() error {
			masterless := false
			defer func() { t.pending.end(name, masterless) }()
			return panics.Catch(t.log, "replace a master", func() { masterless = !t.replaceMaster(ctx, name, known[i]) })
		})
	}
	_ = running.Wait() // ignore the error, because panics.Catch has logged it
	t.commitLostMembers(ctx, groups, known)
}

// due returns the groups that may need a new master: those whose master sends no heartbeats to this peer or is to
// step down, and those that other peers have reported. It also returns groups that may have lost a slave, so that
// commitLostMembers can commit their offsets.
func (t *electorTerm) due(ctx context.Context, state *fsm.State) (groups []string) {
	t.mu.Lock()
	suspects := t.suspects
	t.suspects = make(map[string]struct{})
	t.mu.Unlock()
	unclear := make(map[string]time.Duration)
	for record := range state.MasterRecords() {
		_, suspect := suspects[record.Name]
		switch {
		case record.IsInSwitchover():
		case record.Inherited:
			if !t.isSettled(record, defaultTimeout, unclear) { // by then, all living brokers have sent a heartbeat with the end of their log
				continue
			}
		case epochAsSlave(state, record) != 0:
			if t.isSettled(record, masterSearch, unclear) {
				t.running.Go(func() { t.forgetMaster(ctx, record, epochAsSlave(state, record)) })
			}
			continue
		case record.Master == 0 && len(record.InSync) == 0:
			continue // the first broker that asks for a master becomes master
		case !suspect && t.heartbeats.IsServed(record) && !t.mayHaveLostMember(record):
			continue
		}
		groups = append(groups, record.Name)
	}
	t.unclear = unclear
	return groups
}

// isSettled reports whether this leader first saw a group in its present state at least the given time ago. It also adds the group
// to the map unclear.
func (t *electorTerm) isSettled(record *masters.Record, wait time.Duration, unclear map[string]time.Duration) bool {
	key, now := fmt.Sprint(record.Inherited, " ", record.Name), t.heartbeats.clock.Now()
	since, known := t.unclear[key]
	if !known {
		since = now
	}
	unclear[key] = since
	return now-since >= wait
}

// replaceMaster elects a new master if the present one is gone, or is to step down. It returns false if no broker can become
// master. The parameter known combines what all peers know about the brokers of the group.
func (t *electorTerm) replaceMaster(ctx context.Context, name string, known map[int64]BrokerStatus) bool {
	record := t.tables.State().MasterRecord(name)
	if record == nil {
		return true
	}
	record = withBuffers(record, known)
	if !t.heartbeats.isMasterAlive(ctx, t.notices.brokers, record, known) {
		return t.elect(ctx, record, known)
	}
	if record.IsInSwitchover() {
		return t.finishSwitchover(ctx, record)
	}
	_, isSetBack := t.heartbeats.epochBeforeSetBack(record, known) // the master's next request deals with that
	if record.Restarted && known[record.Master].Beating && !isSetBack {
		return t.elect(ctx, record, known)
	}
	wait := t.heartbeats.waitOf(t.tables.State(), record, known)
	if wait != nil {
		t.logWait(name, wait)
	}
	return wait == nil
}

// elect chooses the next master of a group, and tells the brokers. It returns false if no broker can become master.
func (t *electorTerm) elect(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus) bool {
	f := t.heartbeats.factsOf(record, known, anyBroker)
	f.queryLogEnds(ctx, t.notices.brokers)
	winner, err := decideElection(f)
	if err != nil {
		t.logWait(record.Name, err)
		return false
	}
	t.install(ctx, record, known, electionOf(record, known, winner))
	return true
}

func (t *electorTerm) logWait(group string, wait error) {
	t.fail("a broker group has no master", "broker", group, "because", wait)
}

// install commits an election to the Raft log, and notifies the brokers. If that fails, the next scan retries.
func (t *electorTerm) install(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus, change masters.Elect) {
	name := record.Name
	raw, err := t.node.ProposeInTerm(ctx, t.term, fsm.ChangeMasterRecord(name, change).Encode(t.node.FeatureLevel()))
	if err != nil {
		t.fail("a new master could not be elected", "broker", name, "error", err)
		return
	}
	if r, err := fsm.DecodeResult(raw); err != nil || r.Code != protocol.Success {
		t.fail("a new master was not elected", "broker", name, "because", r.Remark)
		return
	}
	if elected := t.tables.State().MasterRecord(name); elected != nil {
		log := t.elections.For(t.log, fmt.Sprint(name, elected.MasterEpoch))
		log.Info("new master elected", "broker", name, "master", elected.MasterAddr(), "id", elected.Master, "epoch", elected.MasterEpoch, "before", record.MasterAddr())
		t.notices.send(elected, known, record.Master)
		if !record.IsInSwitchover() && change.Winner != record.Master {
			t.replaced.Add(1)
		}
	}
}

func (t *electorTerm) fail(what string, fields ...any) {
	t.failures.For(t.log, what+fmt.Sprint(fields[:2])).Warn(what, fields...)
}

// Replaced returns how many masters this peer has replaced while it was the leader.
func (e *Elector) Replaced() uint64 { return e.replaced.Load() }

// Masterless returns the number of broker groups in which no broker can become master. It is 0 unless this peer is the
// leader.
func (e *Elector) Masterless() int64 { return e.pending.masterless() }
