package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/lease"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/awake"
)

// Node is one member of a cluster, or a peer that waits to become one. Open returns it.
type Node struct {
	cfg    Config
	log    hclog.Logger
	limits limits

	ctx    context.Context // this context ends when Close is called, or when this member fails
	cancel context.CancelFunc
	wg     sync.WaitGroup // waits for the goroutines that end with ctx

	dir     *disk.Dir
	clock   *awake.Clock
	network *peer.Network
	machine *machine.Machine
	metrics *counters

	// wasMember is set if this peer was a member already when Open was called.
	wasMember bool
	// hasAsked is set once this peer has looked for a cluster that has replaced its own. It logs nothing before.
	hasAsked atomic.Bool

	joining sync.Mutex // this mutex is held while this peer becomes a member; taken before any other lock
	joined  chan struct{}
	running atomic.Pointer[raftParts] // Raft with its disk and its connections; nil until this peer is a member

	diskFailure       atomic.Pointer[disk.Failure] // why this member is suspended; nil if it is not
	working           atomic.Pointer[period]       // has ended while this member is suspended
	suspensionChanged chan struct{}                // tells watchLeadership that diskFailure was set or cleared

	writes   writeTimes
	timeouts timeouts

	alone     *aloneWatch
	links     linkWatch
	levels    *featureLevels
	rounds    *rounds // read-index rounds
	lease     lease.Holder
	leases    lease.Grantor
	current   atomic.Bool // set when this process has caught up with all committed log entries for the first time
	replayed  replayResult
	sole      soleMember
	replacing atomic.Uint64 // Raft term in which this node last checked whether the leader's process has ended; 0 if the process was still running
	unlogged  *inFlight

	// comparison is the newest result of comparing the state of this member with that of the others.
	comparison lastComparison

	failing sync.Once
	closing sync.Once
}

// raftParts contains the Raft instance of this peer, the store that Raft uses, and its connections to other members.
type raftParts struct {
	raft      *raft.Raft
	store     *disk.Store
	transport *peer.Transport
	events    *eventLog

	committedBefore uint64 // index of the newest log entry that the data directory shows to be committed
}

// Open opens the data directory and serves other peers on Config.Listener. If the directory belongs to a member, Open
// starts Raft. Otherwise, the peer forms a cluster, or waits to be added to one. In this case, Open returns before the
// peer is a member, unless Config.Single is set.
//
// If Open succeeds, [Node.Close] closes Config.Listener. If Open fails, Open closes it, unless the Config is invalid.
func Open(cfg Config) (*Node, error) {
	if cfg.Expect == 1 && len(cfg.Join) == 0 {
		cfg.Join = []string{cfg.Advertise}
	}
	dir, err := disk.Open(cfg.DataDir, cfg.NodeID, cfg.Logger)
	if err != nil {
		return nil, errors.Join(err, cfg.Listener.Close())
	}
	if id := dir.Identity(); id.Removed {
		return nil, errors.Join(removedError(id, cfg.DataDir), cfg.Listener.Close(), dir.Close())
	}
	if id := dir.Identity(); id.Retired != nil {
		return nil, errors.Join(retiredError(id.Retired, cfg), cfg.Listener.Close(), dir.Close())
	}
	n := newNode(cfg, dir)
	n.network.Start()
	if err := n.start(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

func newNode(cfg Config, dir *disk.Dir) *Node {
	id := dir.Identity()
	n := &Node{cfg: cfg, limits: cfg.Profile.limits(), log: cfg.Logger, dir: dir, metrics: newCounters(),
		clock: awake.NewSimulatedClock(cfg.IsPaused), joined: make(chan struct{}), suspensionChanged: make(chan struct{}, 1)}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.working.Store(newPeriod(n.ctx))
	n.wg.Go(func() { n.clock.Run(n.ctx) })
	n.network = peer.New(peer.Config{
		Network: cfg.Network, Listener: cfg.Listener, Advertise: cfg.Advertise, TLS: cfg.TLS, TLSOptional: cfg.TLSOptional,
		RoundTrip: cfg.Profile.RoundTrip, Local: local{n}, Logger: n.log, Advise: cfg.Advise,
	})
	n.machine = machine.New(cfg.Machine, id.MemberID, id.Since, n.stopWithError)
	n.wasMember = id.UUID != ""
	n.hasAsked.Store(!n.wasMember)
	n.addGauges()
	n.machine.Log, n.machine.ApplyTime = n.log, n.metrics.applied
	n.lease.Ask, n.leases.Term = n.askForLease, n.leadingTerm
	n.unlogged = newInFlight(n.ctx, &n.leases)
	n.levels = &featureLevels{member: id.MemberID, own: cfg.Machine.Knows(), machine: n.machine, log: n.log}
	n.alone = newAloneWatch(n.ctx, n.log, n.limits.alone, n.clock, n.becomeCurrent)
	n.wg.Go(n.alone.run)
	n.rounds = &rounds{clock: n.clock, run: n.runRound}
	return n
}

// start decides from the data directory and the Config what this peer does: continue as a member, form
// a cluster, or wait until an admin adds it to one.
func (n *Node) start() error {
	id := n.dir.Identity()
	switch {
	case id.UUID != "":
		return n.startAsMember(id)
	case n.cfg.Single:
		f := founding{node: n}
		c, _ := f.check() // ignore the problem that this peer does not belong to a cluster yet, because it now forms one alone
		return f.enter(c)
	}
	n.wg.Go((&founding{node: n}).run)
	return nil
}

func (n *Node) startAsMember(id disk.Identity) error {
	addrs := []string{n.cfg.Advertise}
	if id.Address != "" && id.Address != n.cfg.Advertise {
		addrs = append(addrs, id.Address)
	}
	if err := n.network.FindDuplicate(addrs...); err != nil {
		return err
	}
	return n.startRaft(nil)
}

// enterCluster makes this peer a member of a cluster, unless it already belongs to one. For a new cluster, the caller also
// passes the first log entries.
func (n *Node) enterCluster(cluster *clusterpb.Admit, first ...*raft.Log) error {
	n.joining.Lock()
	defer n.joining.Unlock()
	if n.dir.Identity().UUID != "" {
		return nil
	}
	return n.startRaft(cluster, first...)
}

// startRaft opens the Raft log and runs Raft. If newCluster is not nil, this peer becomes a member of it. startRaft then writes
// the first log entries before it stores the UUID in the identity file. If the process ends in between, the next start deletes the log.
func (n *Node) startRaft(newCluster *clusterpb.Admit, first ...*raft.Log) error {
	id := n.dir.Identity()
	store, err := n.dir.OpenStore(disk.StoreConfig{
		Disk: n.cfg.Disk, Suspend: n.suspend, Resume: n.resume, Stop: n.ctx.Done(), Failed: n.stopWithError, Wrote: n.wrote,
		SnapshotBytes: n.cfg.SnapshotBytes,
	})
	if err != nil {
		return err
	}
	if newCluster != nil {
		err := store.Begin(first)
		if err == nil {
			err = n.dir.ChangeIdentity(func(id *disk.Identity) {
				id.UUID, id.Former, id.Alone = newCluster.Cluster, newCluster.Former, n.cfg.Single
			})
		}
		if err != nil {
			return fmt.Errorf("enter a cluster: %w", err)
		}
	}
	n.machine.Complete, n.machine.EntryApplied = store.Complete, store.EntryApplied
	leaderships := make(chan bool, 64)
	rt, err := n.runRaft(store, leaderships)
	if err != nil {
		return fmt.Errorf("start Raft: %w", err)
	}
	n.network.LearnAddress(id.MemberID, n.cfg.Advertise)
	n.running.Store(rt)
	if id.Alone && len(n.members()) == 1 && n.cfg.Expect > 1 {
		return &Error{Kind: ErrOtherCluster, Reason: FormedAlone, Text: n.cfg.DataDir + " holds a cluster of one that was formed without other peers"}
	}
	close(n.joined)
	n.wg.Go(func() { n.replay(rt) })
	n.wg.Go(func() { n.saveApplied(rt) })
	n.wg.Go(func() { n.watchLeadership(leaderships) })
	n.wg.Go(n.watchDisk)
	n.wg.Go(n.watchProgress)
	n.wg.Go(func() { n.watchVoterDisks(rt.raft) })
	n.wg.Go(n.announceSelf)
	n.wg.Go(n.watchMembership)
	n.wg.Go(func() { store.Run(n.ctx, rt.raft) })
	if len(first) > 0 || n.isSoleVoter() {
		n.wg.Go(func() { rt.transport.StartElection(n.ctx) })
	}
	return n.findPeers()
}

func (n *Node) isSoleVoter() bool {
	voters := n.members().Voters()
	return len(voters) == 1 && voters.Has(n.MemberID())
}

// runRaft starts Raft on an open log.
func (n *Node) runRaft(store *disk.Store, leaderships chan<- bool) (*raftParts, error) {
	events := n.newEventLog()
	p := n.cfg.Profile
	transport := n.network.NewTransport(peer.TransportConfig{
		Term:      func() uint64 { return n.currentTerm(store) },
		Heartbeat: events.heartbeatDone, HeartbeatLimit: p.Lease, VoterFor: n.voterFor, CheckEntries: n.checkEntries,
		HasBacklog: func() bool { return hasBacklog(n.raft()) }, AwaitEntry: store.AwaitEntry, Applied: n.machine.Applied.Get,
		TransferLimit: 2 * p.RoundTrip, MaxAppendBytes: MaxCommand, Complete: store.Complete, SnapshotEnd: disk.SnapshotEnd, Logger: raftLogger(n.log, "raft-net"),
	})
	rc := raftConfig(p, n.MemberID(), n.log)
	rc.NotifyCh = leaderships
	r, err := raft.NewRaft(rc, n.machine, store, store, store.Snapshots, transport)
	if err != nil {
		if broken := n.machine.Broken(); broken != nil {
			err = broken // the error of Raft only says that no snapshot can be used, but not why
		} else {
			err = store.ExplainStart(err)
		}
		return nil, errors.Join(err, transport.Close())
	}
	for _, observe := range []raft.FilterFn{n.metrics.observe, events.observe} {
		r.RegisterObserver(raft.NewObserver(nil, false, observe))
	}
	rt := &raftParts{raft: r, store: store, transport: transport, events: events, committedBefore: n.machine.Applied.Get()}
	if saved, _ := n.dir.Applied(); rt.positionAt(saved.Index).GetTerm() == saved.Term { // replay reports the error
		rt.committedBefore = max(rt.committedBefore, saved.Index)
	}
	return rt, nil
}

// currentTerm returns this member's Raft term. While Raft is starting, the term can only be read from the
// disk.
func (n *Node) currentTerm(store *disk.Store) uint64 {
	if r := n.raft(); r != nil {
		return r.CurrentTerm()
	}
	term, _ := store.Term() // ignore the error, because Raft reads the term as well and reports the same error
	return term
}

// raft returns the Raft instance of this peer, or nil if this peer is not a member yet.
func (n *Node) raft() *raft.Raft {
	if rt := n.running.Load(); rt != nil {
		return rt.raft
	}
	return nil
}

// members returns the newest Raft configuration in this member's log, committed or not.
func (n *Node) members() machine.Members {
	r := n.raft()
	if r == nil {
		return nil
	}
	return machine.MembersOf(r.GetConfiguration().Configuration())
}

// MemberID returns the ID of this peer in the Raft configuration.
func (n *Node) MemberID() string { return n.dir.Identity().MemberID }

// lastEntry returns the current Raft term, and the index of the last entry in this member's log.
func (n *Node) lastEntry() (term, index uint64) {
	r := n.raft()
	if r == nil {
		return 0, 0
	}
	return r.CurrentTerm(), r.LastIndex()
}

// noLeader returns [ErrNoLeader]. If this peer does not belong to a cluster yet, the error says so.
func (n *Node) noLeader() error {
	if n.raft() == nil {
		if n.cfg.Expect > 0 {
			return &Error{Kind: ErrNoLeader, Text: "this peer waits for the others to form a cluster: its log says for which. If they have formed one already, run namesrv doctor at one of them"}
		}
		err := &Error{Kind: ErrNoLeader, Reason: NotAdmitted, Text: "this peer waits to join a cluster"}
		return err.forPeer(nodeOf(n.MemberID()), n.cfg.Advertise)
	}
	return ErrNoLeader
}

// stopWithError stops this member and calls Config.Fatal.
func (n *Node) stopWithError(err error) {
	n.failing.Do(func() {
		n.cancel()
		if !errors.Is(err, ErrRemoved) { // an administrator has removed this member on purpose
			n.log.Error("this member cannot go on", "error", n.cfg.explain(err))
		}
		go func() { // use a goroutine, because Raft may be the caller and must not wait
			n.network.Stop()
			n.cfg.Fatal(err)
		}()
	})
}

// shutdownLimit is how long a member may take to stop. A disk that hangs can delay it for ever.
const shutdownLimit = 10 * time.Second

// Close stops this member. It neither hands over the leadership nor leaves the cluster.
func (n *Node) Close() error {
	var err error
	n.closing.Do(func() {
		closed := make(chan error, 1)
		go func() { closed <- n.close() }()
		select {
		case err = <-closed:
		case <-time.After(shutdownLimit):
			err = fmt.Errorf("stop Raft: not done within %v: the disk of %s may hang", shutdownLimit, n.cfg.DataDir)
		}
	})
	return err
}

func (n *Node) close() (err error) {
	n.cancel()
	n.network.Close() // wait for running requests, because one of them may be making this peer a member and starting Raft
	n.wg.Wait()
	if rt := n.running.Load(); rt != nil {
		err = errors.Join(rt.transport.Close(), rt.raft.Shutdown().Error())
	}
	return errors.Join(err, n.dir.Close())
}

// awaitFuture waits for a future of Raft until ctx ends or the stop channel is closed, because Raft does not answer
// some futures after it has stopped. onDone, if not nil, runs when the future is answered, possibly after awaitFuture
// has returned.
func awaitFuture(ctx context.Context, stop <-chan struct{}, f raft.Future, onDone func()) error {
	done := make(chan error, 1)
	go func() {
		err := f.Error()
		if onDone != nil {
			onDone()
		}
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-stop:
		return ErrStopped
	}
}

// hasBacklog reports whether Raft holds committed log entries that wait for the state machine. r is nil while Raft starts.
func hasBacklog(r *raft.Raft) bool { return r != nil && r.Stats()["fsm_pending"] != "0" }
