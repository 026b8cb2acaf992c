package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/internal/checksum"
	"namesrv/cluster/internal/discovery"
	"namesrv/cluster/internal/failover"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/members"
	"namesrv/cluster/internal/messages"
	"namesrv/cluster/internal/reads"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/lease"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/awake"
)

// Node is one member of a cluster, or a peer that waits to become one. Open returns it.
type Node struct {
	cfg    Config
	log    hclog.Logger
	limits timing.Limits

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

	state    *raftState
	stopper  *stopper
	peers    *rpc.Client
	statuses *statusExchange
	health   *health.Monitor
	disk     *health.Disk
	events   *eventLog

	reads     *reads.Reader
	writes    *writes.Writer
	messenger *messages.Messenger
	links     *messages.Links
	checksums *checksum.Verifier
	failover  *failover.Failover
	members   *members.Manager
	discovery *discovery.Discovery

	levels   *featureLevels
	leases   lease.Grantor
	replayed replayResult

	closing sync.Once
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
		return nil, errors.Join(discovery.RemovedError(id, cfg.DataDir), cfg.Listener.Close(), dir.Close())
	}
	if id := dir.Identity(); id.Retired != nil {
		return nil, errors.Join(retiredError(id.Retired, &cfg), cfg.Listener.Close(), dir.Close())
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
		clock: awake.NewSimulatedClock(cfg.IsPaused)}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.wg.Go(func() { n.clock.Run(n.ctx) })
	n.network = peer.New(peer.Config{
		Network: cfg.Network, Listener: cfg.Listener, Advertise: cfg.Advertise, TLS: cfg.TLS, TLSOptional: cfg.TLSOptional,
		RoundTrip: cfg.Profile.RoundTrip, Local: local{n}, Logger: n.log, Advise: cfg.Advise,
	})
	n.stopper = &stopper{cfg: &n.cfg, cancel: n.cancel, dir: dir, network: n.network}
	n.machine = machine.New(cfg.Machine, id.MemberID, id.Since, n.stopper.Fail)
	n.state = &raftState{self: id.MemberID, machine: n.machine, notStarted: cfg.notStartedError()}
	n.health = health.NewMonitor(n.ctx, health.Config{Limit: n.limits.Alone, Clock: n.clock, NoLeader: n.state.NoLeader, Log: n.log})
	n.disk = health.NewDisk(n.health, func(isSuspended bool) {
		if isSuspended {
			n.state.ResetReadyTerm() // the pending entry may still be committed, so a leader must begin anew
		}
		n.network.SuspendRaft(isSuspended)
	})
	n.state.disk = n.disk
	n.peers = &rpc.Client{Network: n.network, Limits: n.limits, Leader: n.state.remoteLeader}
	n.statuses = &statusExchange{version: cfg.Version, state: n.state, machine: n.machine, health: n.health, disk: n.disk, peers: n.peers}
	n.events = n.newEventLog()
	n.wasMember = id.UUID != ""
	n.addGauges()
	n.machine.Log, n.machine.ApplyTime = n.log, n.metrics.applied
	n.leases.Term = n.state.electedTerm
	n.levels = &featureLevels{member: id.MemberID, own: cfg.Machine.Knows(), machine: n.machine, log: n.log}
	n.reads = reads.New(n.ctx, reads.Config{
		Self: id.MemberID, Limits: n.limits, Clock: n.clock, Raft: n.state, Applied: &n.machine.Applied, Peers: n.peers,
		Health: n.health, Leases: &n.leases, Metrics: n.metrics,
		FeatureLevel: n.levels.clusterLevel, Renew: func(keys []string) []string { return cfg.Renewer.Renew(keys) }, Retire: n.stopper.Retire,
	})
	n.writes = writes.New(n.ctx, writes.Config{
		Self: id.MemberID, Clock: n.clock, Raft: n.state, Machine: n.machine, Peers: n.peers, Health: n.health, Disk: n.disk,
		Leases: &n.leases, Metrics: n.metrics, Log: n.log, Needs: cfg.Machine.Needs, CheckLevel: n.levels.Check,
	})
	if !n.wasMember {
		n.writes.Enable()
	}
	n.messenger = &messages.Messenger{
		Self: id.MemberID, Limits: n.limits, Raft: n.state, Peers: n.peers, State: n.machine.Now, Handle: cfg.HandlePeerMessage,
	}
	n.links = messages.NewLinks(n.ctx, n.messenger)
	n.checksums = &checksum.Verifier{Config: checksum.Config{
		Self: id.MemberID, Limits: n.limits, Raft: n.state, Machine: n.machine, Peers: n.peers, Log: n.log,
		ReadIndex: n.reads.ReadIndex, Retire: n.stopper.Retire, CountCompared: n.metrics.compared.Inc,
	}}
	n.failover = failover.New(n.ctx, failover.Config{
		Self: id.MemberID, Limits: n.limits, UsesTLS: cfg.TLS != nil, Clock: n.clock, Raft: n.state, Elections: elections{n.state},
		Peers: n.peers, Network: n.network, Statuses: n.statuses, Health: n.health, Disk: n.disk, Log: n.log,
		Commit: n.writes.Commit, ProbeRead: n.reads.Probe, IsOlder: n.levels.isOlder,
	})
	n.members = &members.Manager{
		Self: id.MemberID, Advertise: cfg.Advertise, Limits: n.limits, Raft: n.state, Writer: n.writes, Peers: n.peers,
		Statuses: n.statuses, Leadership: n.failover.Transfer, Levels: n.levels, Health: n.health, Log: n.log,
		State: n.machine.Now, Identity: dir.Identity, ReadIndex: n.reads.ReadIndex, NewAddress: n.network.NewAddress,
	}
	n.discovery = discovery.New(n.ctx, discovery.Config{
		Self: id.MemberID, NodeID: cfg.NodeID, Advertise: cfg.Advertise, DataDir: cfg.DataDir, Expect: cfg.Expect, Join: cfg.Join,
		Settings: cfg.BootstrapSettings, KnownLevel: n.levels.own, Limits: n.limits,
		Dir: dir, Machine: n.machine, Network: n.network, Raft: n.state, Statuses: n.statuses, Stopper: n.stopper, Health: n.health, Log: n.log,
		Introduce: n.peers.Introduce, StartRaft: n.startRaft, Init: cfg.Init, Explain: n.cfg.explain,
		ProbeRead: n.reads.Probe, ProbeLinks: n.links.Probe, Removed: cfg.Removed,
	})
	n.wg.Go(func() { n.health.Run(n.reads.CatchUp) })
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
		return n.discovery.Bootstrap.CreateSingle()
	}
	n.wg.Go(n.discovery.Bootstrap.Run)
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

// startRaft opens the Raft log and runs Raft. If newCluster is not nil, this peer becomes a member of it. startRaft then writes
// the first log entries before it stores the UUID in the identity file. If the process ends in between, the next start deletes the log.
func (n *Node) startRaft(newCluster *clusterpb.Admit, first ...*raft.Log) error {
	id := n.dir.Identity()
	store, err := n.dir.OpenStore(disk.StoreConfig{
		Disk: n.cfg.Disk, Suspend: n.disk.Suspend, Resume: n.disk.Resume, Stop: n.ctx.Done(), Failed: n.stopper.Fail, Wrote: n.wrote,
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
	n.state.running.Store(rt)
	if id.Alone && len(n.state.Members()) == 1 && n.cfg.Expect > 1 {
		return &Error{Kind: ErrOtherCluster, Reason: FormedAlone, Text: n.cfg.DataDir + " holds a cluster of one that was formed without other peers"}
	}
	n.wg.Go(func() { n.replay(rt) })
	n.wg.Go(func() { n.saveApplied(rt) })
	n.wg.Go(func() { n.watchLeadership(leaderships) })
	n.wg.Go(func() { n.disk.RunProbes(rt.writeProbe) })
	n.failover.Start()
	n.wg.Go(n.announceSelf)
	n.wg.Go(n.discovery.Removal.Run)
	n.wg.Go(func() { store.Run(n.ctx, rt.raft) })
	if len(first) > 0 || n.state.isSoleVoter() {
		n.wg.Go(func() { rt.transport.StartElection(n.ctx) })
	}
	if n.wasMember {
		if err := n.discovery.Finder.Find(); err != nil {
			return err
		}
		n.writes.Enable()
	}
	n.wg.Go(n.discovery.Finder.Run)
	return nil
}

// runRaft starts Raft on an open log.
func (n *Node) runRaft(store *disk.Store, leaderships chan<- bool) (*raftParts, error) {
	events := n.events
	p := n.cfg.Profile
	transport := n.network.NewTransport(peer.TransportConfig{
		Term:      func() uint64 { return n.currentTerm(store) },
		Heartbeat: events.heartbeatDone, HeartbeatLimit: p.Lease, VoterFor: n.voterFor, CheckEntries: n.checkEntries,
		HasBacklog: func() bool { return hasBacklog(n.state.raft()) }, AwaitEntry: store.AwaitEntry, Applied: n.machine.Applied.Get,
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
	rt := &raftParts{raft: r, store: store, transport: transport, committedBefore: n.machine.Applied.Get()}
	if saved, _ := n.dir.Applied(); rt.positionAt(saved.Index).GetTerm() == saved.Term { // replay reports the error
		rt.committedBefore = max(rt.committedBefore, saved.Index)
	}
	return rt, nil
}

// currentTerm returns this member's Raft term. While Raft is starting, the term can only be read from the
// disk.
func (n *Node) currentTerm(store *disk.Store) uint64 {
	if r := n.state.raft(); r != nil {
		return r.CurrentTerm()
	}
	term, _ := store.Term() // ignore the error, because Raft reads the term as well and reports the same error
	return term
}

// MemberID returns the ID of this peer in the Raft configuration.
func (n *Node) MemberID() string { return n.dir.Identity().MemberID }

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
	n.links.Wait()
	n.failover.Wait()
	if rt := n.state.running.Load(); rt != nil {
		err = errors.Join(rt.transport.Close(), rt.raft.Shutdown().Error())
	}
	return errors.Join(err, n.dir.Close())
}

// hasBacklog reports whether Raft holds committed log entries that wait for the state machine. r is nil while Raft starts.
func hasBacklog(r *raft.Raft) bool { return r != nil && r.Stats()["fsm_pending"] != "0" }

// wrote is called after each write to the Raft log file.
func (n *Node) wrote(kind string, took time.Duration) {
	n.metrics.countWrite(kind, took)
	n.disk.RecordWrite(took)
	n.failover.Timeouts.Adjust()
}
