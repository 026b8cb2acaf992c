package liveness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/removalcause"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/panics"
	"namesrv/internal/util/pauseclock"
)

const (
	nextRound     = time.Second // pause before the next scan if the last one could not remove all brokers that are gone
	expireTimeout = 5 * time.Second
)

// Expirer removes brokers whose deadline has passed, and brokers that have closed their last connection.
type Expirer struct {
	tables       store.Source
	deadlines    atomic.Pointer[Deadlines] // nil while this peer is not the leader
	clock        *pauseclock.Clock         // clock that measures the deadlines of brokers
	interval     time.Duration
	log          hclog.Logger
	lines        loglimit.Limit // limits the log lines about removed brokers
	disconnected chan struct{}  // holds an element if a peer has reported that brokers have closed their last connection
	toQuery      chan []string  // brokers in these reports, for queryReplicas
	isIsolated   bool           // created by NewIsolatedExpirer
	removeLocal  OverlayRemover // used only if isIsolated

	// Numbers of broker addresses, in this order: removed after their timeout, or a question without a response; removed because they had closed their
	// last connection; kept for another timeout, because more than half of all brokers were silent.
	Silent, Closed, Postponed atomic.Uint64
}

// Leader contains the methods of the Raft cluster that an Expirer needs. cluster.Node implements it.
type Leader interface {
	Members
	ReadIndex(ctx context.Context, alive ...string) (expiring bool, err error)
	ProposeInTerm(ctx context.Context, term uint64, command []byte) ([]byte, error)
	FeatureLevel() uint32
	Applied() uint64
}

// leaderTerm is one term of a Leader.
type leaderTerm struct {
	Node Leader
	Term uint64
}

// NewExpirer returns an Expirer for the leader, which removes brokers through the Raft log. It scans at the given
// interval, and does nothing until Lead is called.
func NewExpirer(tables store.Source, clock *pauseclock.Clock, interval time.Duration, log hclog.Logger) *Expirer {
	return &Expirer{tables: tables, clock: clock, interval: interval, log: log,
		disconnected: make(chan struct{}, 1), toQuery: make(chan []string, maxQueued)}
}

// OverlayRemover removes a broker from the overlay. isSilence is false if the broker has closed its last connection.
type OverlayRemover func(ctx context.Context, r fsm.Removal, isSilence bool) error

// NewIsolatedExpirer is like NewExpirer, but for an isolated peer, which removes brokers only from its overlay. It keeps
// brokers that have never contacted this peer, because they may register with other peers. It does not postpone the
// removal when most brokers are silent, because a whole site may be down.
func NewIsolatedExpirer(
	overlay store.Source, clock *pauseclock.Clock, interval time.Duration, log hclog.Logger, remove OverlayRemover,
) *Expirer {
	e := NewExpirer(overlay, clock, interval, log)
	e.isIsolated, e.removeLocal = true, remove
	return e
}

// Lead asks the peers when they last heard each broker, and then repeatedly removes brokers that are gone.
// It returns when ctx ends.
func (e *Expirer) Lead(ctx context.Context, node Leader, term uint64) {
	lead := leaderTerm{node, term}
	deadlines := newDeadlines(e.tables.State, e.clock, e.isIsolated)
	e.deadlines.Store(deadlines)
	defer e.deadlines.Store(nil)
	var querying sync.WaitGroup
	defer querying.Wait()
	querying.Go(func() { e.queryReplicas(ctx, lead.Node) })
	querying.Go(func() { e.inherit(ctx, lead.Node, deadlines) })
	if !e.isIsolated {
		querying.Go(func() { e.dropUnseen(ctx, lead.Node, deadlines) })
		querying.Go(func() { e.keepOrphans(ctx, lead.Node, deadlines) })
	}
	tick := time.NewTimer(e.interval)
	defer tick.Stop()
	replicas := lead.Node.ReplicaIDs()
	for scanned := time.Now(); ; scanned = time.Now() {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-e.disconnected:
			tick.Reset(deadlines.untilSettled()) // wait a moment, because the disconnected brokers may connect again
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
		if pause, ago := e.clock.LastPause(); pause > 0 && ago < time.Since(scanned) {
			e.log.Warn("this process was paused: extending the heartbeat deadlines of all brokers", "by", pause)
		}
		replicas = e.awaitNewReplicas(replicas, lead.Node.ReplicaIDs())
		next := e.interval
		_ = panics.Catch(e.log, "remove brokers that are gone", func() {
			if e.scan(ctx, lead, deadlines) {
				next = min(next, nextRound)
			}
		})
		tick.Reset(deadlines.untilNext(next))
	}
}

// inherit replaces the guessed deadlines of a new leader by what the peers know.
func (e *Expirer) inherit(ctx context.Context, members Members, deadlines *Deadlines) {
	keys := keysOf(e.tables.State())
	hasLeft := false
	for i, seen := range queryEveryMember(ctx, members, keys) {
		hasLeft = deadlines.Inherit(keys[i], seen) || hasLeft
	}
	if hasLeft {
		e.scanSoon()
	}
}

func keysOf(state *fsm.State) (keys []string) {
	for key := range state.RegisteredBrokers() {
		keys = append(keys, key)
	}
	return keys
}

// Deadlines returns the deadlines of all registered brokers, or nil while this peer is not the leader.
func (e *Expirer) Deadlines() *Deadlines { return e.deadlines.Load() }

// Renew extends the deadlines of brokers, and returns those that the leader does not know or is removing. A new leader may
// have no deadlines yet. The result is then empty, because it will ask the peers anyway.
func (e *Expirer) Renew(keys []string) (refused []string) {
	if d := e.Deadlines(); d != nil {
		return d.Renew(keys)
	}
	return nil
}

// Disconnected must be called when a peer has reported that the given brokers have closed their last connection
// to that peer. It starts a scan for brokers that are gone.
func (e *Expirer) Disconnected(keys []string) {
	d := e.Deadlines()
	if d == nil {
		return
	}
	d.Disconnected(keys)
	select {
	case e.toQuery <- keys:
	default:
	}
	e.scanSoon()
}

func (e *Expirer) scanSoon() {
	select {
	case e.disconnected <- struct{}{}:
	default:
	}
}

// Mark marks a broker's registration for removal. If the broker registers again, its new registration is then written
// to the Raft log even if it changes nothing, so that the removal does not affect it. The result is false if the broker
// has already registered again, or is not registered any more.
func (e *Expirer) Mark(key string, registered uint64) (bool, error) {
	d := e.Deadlines()
	if d == nil {
		return false, cluster.ErrNoLeader
	}
	return d.Mark(key, registered), nil
}

// scan removes the brokers that are gone, and returns whether another scan should follow soon.
func (e *Expirer) scan(ctx context.Context, lead leaderTerm, d *Deadlines) (more bool) {
	due := d.Due()
	if due.Postponed > 0 {
		e.Postponed.Add(uint64(due.Postponed))
		e.log.Error("more than half of all brokers are silent at the same time, which looks like a network failure: "+
			"postponing their removal by one timeout",
			"silent", due.Postponed, "registered", d.Len())
	}
	if len(due.Keys) == 0 {
		return false
	}
	for i, seen := range queryAll(ctx, lead.Node, due.Keys, due.Early...) {
		d.Observe(due.Keys[i], seen)
	}
	ctx, cancel := context.WithTimeout(ctx, expireTimeout)
	defer cancel()
	if _, err := lead.Node.ReadIndex(ctx); err != nil {
		e.log.Warn("not removing unresponsive brokers: this peer cannot confirm that it is still the leader", "error", err)
		return true
	}
	marked := d.MarkDue(due.Keys)
	for _, part := range splitRemovals(e.tables.State(), marked) {
		e.Remove(ctx, lead.Node, lead.Term, part)
		if ctx.Err() != nil {
			return true
		}
	}
	return len(marked) < len(due.Keys)
}

// Limits for a log entry that removes brokers. A broker that exceeds them gets an entry of its own.
const (
	maxRemovedTopics = 100_000 // topics that it changes; each is copied once, however many of the brokers have it
	maxRemovedQueues = 500_000 // queue entries that it removes, which is the sum of the brokers' topics
)

// splitRemovals divides a list of brokers into parts. Each part is removed with one log entry. It takes long to apply
// an entry that removes many topics, which delays all other changes and the responses to route queries.
//
// The members of a group stay together, because each entry that removes one of them can look at all topics of the group.
func splitRemovals(s *fsm.State, marked []MarkedBroker) (parts [][]MarkedBroker) {
	queues, partOf := 0, make(map[string]int) // partOf contains the index in parts for each broker name
	for _, k := range marked {
		broker := ""
		if registered := s.RegisteredByKey(k.ID); registered != nil {
			broker = registered.Broker
		}
		if _, found := partOf[broker]; !found {
			more := s.TopicsAt(broker)
			queues += more
			topics := min(queues, s.Counts().Topics)
			if len(parts) == 0 || topics > maxRemovedTopics || queues > maxRemovedQueues {
				parts, queues = append(parts, nil), more
			}
			partOf[broker] = len(parts) - 1
		}
		parts[partOf[broker]] = append(parts[partOf[broker]], k)
	}
	return parts
}

// Remove proposes a log entry that removes brokers that are gone. The entry has no effect if it is committed in a later
// Raft term. It removes only the registrations that were marked for removal. If a broker has registered again in the
// meantime, its new registration stays.
func (e *Expirer) Remove(ctx context.Context, node Leader, term uint64, marked []MarkedBroker) {
	list := make([]fsm.Removal, len(marked))
	before := make([]*fsm.RegisteredBroker, len(marked))
	for i, k := range marked {
		list[i] = fsm.Removal{Key: k.ID, LogIndex: k.Registered, Why: k.cause().String()}
		if !k.Died.IsZero() {
			list[i] = list[i].Backdated(k.Died.UnixMilli())
		}
		before[i] = e.tables.State().RegisteredByKey(k.ID)
	}
	var err error
	if e.isIsolated {
		for i, r := range list {
			err = errors.Join(err, e.removeLocal(ctx, r, !marked[i].Closed))
		}
	} else {
		_, err = node.ProposeInTerm(ctx, term, fsm.RemoveBrokers(list).Encode(node.FeatureLevel()))
	}
	if err != nil {
		e.log.Warn("failed to remove unresponsive brokers", "brokers", len(marked), "error", err)
		return
	}
	state := e.tables.State()
	for i, k := range marked {
		removed := before[i]
		if removed == nil || state.RegisteredByKey(k.ID) != nil {
			continue // this broker was not removed by the command: it was unregistered before, or has registered again
		}
		count := &e.Silent
		if k.Closed {
			count = &e.Closed
		}
		count.Add(1)
		log := e.lines.For(e.log, fmt.Sprint(k.ID, " ", k.Registered))
		log.Info("broker removed",
			append(BrokerFields(removed), "because", k.cause().Symptom(), "index", node.Applied())...)
	}
}

// cause returns the reason for the removal.
func (m MarkedBroker) cause() removalcause.Cause {
	switch {
	case m.Closed:
		return removalcause.Cause{Kind: removalcause.Closed}
	case m.Unseen:
		return removalcause.Cause{Kind: removalcause.Unseen}
	case m.Orphan:
		return removalcause.Cause{Kind: removalcause.Orphan}
	case m.Mute:
		return removalcause.Cause{Kind: removalcause.Mute, Timeout: pingTimeout}
	}
	return removalcause.Cause{Kind: removalcause.Silent, Timeout: m.Timeout}
}
