package nameserver

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/cluster"
	"namesrv/nameserver/controller"
	"namesrv/nameserver/peerpb"
)

// LeaderTasks does what only the Raft leader has to do. It removes brokers that are gone, and elects new masters in
// broker groups that use the controller. It also tells brokers when the smallest broker id of their group (a master and
// its slaves) has changed. Every peer has one LeaderTasks, and calls its method Lead when it becomes the leader.
type LeaderTasks struct {
	tables    *Tables
	sessions  *Sessions
	deadlines *deadlineTable
	expirer   *expirer
	notifier  *notifier
	elector   *controller.Elector
	condition func() (*peerpb.Condition, error)
	access    func() ([]byte, error)
	log       hclog.Logger
}

// LeaderConfig configures LeaderTasks.
type LeaderConfig struct {
	Interval time.Duration      // time between two scans for brokers that are gone
	Sender   controller.Brokers // sends notices and questions to brokers; if it is nil, none are sent
	// Condition returns the settings, certificates, disk space and clock of this peer, for peers that look for problems in
	// the cluster.
	Condition func() (*peerpb.Condition, error)
	// Access returns the report of this peer for AskAccess.
	Access func() ([]byte, error)
	Logger hclog.Logger
}

// NewLeaderTasks returns the leader's tasks for one peer. They do nothing until Lead is called.
func NewLeaderTasks(cfg LeaderConfig, tables *Tables, sessions *Sessions) *LeaderTasks {
	d := &deadlineTable{tables: tables}
	return &LeaderTasks{
		tables:    tables,
		sessions:  sessions,
		deadlines: d,
		expirer:   &expirer{tables: tables, deadlines: d, interval: cfg.Interval, log: cfg.Logger, clock: sessions.clock, disconnected: make(chan struct{}, 1)},
		notifier:  &notifier{notices: tables.notices, sender: cfg.Sender, log: cfg.Logger},
		elector:   controller.NewElector(tables, sessions.replicas, cfg.Sender, cfg.Logger.ResetNamed("namesrv.controller")),
		condition: cfg.Condition,
		access:    cfg.Access,
		log:       cfg.Logger,
	}
}

// Lead runs all tasks until this peer's leadership ends. It is meant for cluster.Config.Lead.
func (l *LeaderTasks) Lead(ctx context.Context, lead cluster.Leadership) {
	applied := lead.Node.Applied()
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { l.notifier.run(ctx, applied) })
	running.Go(func() { l.elector.Lead(ctx, lead.Node, lead.Term) })
	running.Go(func() { l.recordElection(ctx, lead) })
	l.deadlines.createDeadlines(l.sessions.clock)
	defer l.deadlines.end()
	l.expirer.run(ctx, lead)
}

// Renew implements cluster.Renewer: it extends the deadlines of brokers that are registering again, and returns the
// brokers that the leader does not know or is removing.
func (l *LeaderTasks) Renew(keys []string) (refused []string) {
	return l.deadlines.renew(keys)
}

// brokersDisconnected must be called when a peer has reported that the given brokers have closed their last connection
// to that peer. It starts a scan for brokers that are gone.
func (l *LeaderTasks) brokersDisconnected(keys []string) {
	t := l.deadlines.updatedTable(keys)
	if t == nil {
		return
	}
	t.Disconnected(keys)
	select {
	case l.expirer.disconnected <- struct{}{}:
	default:
	}
}

// mark marks a broker's registration for removal. If the broker registers again, its new registration is then written
// to the Raft log even if it changes nothing, so that the removal does not affect it. The result is false if the broker
// has already registered again, or is not registered any more.
func (l *LeaderTasks) mark(key string, registered uint64) (bool, error) {
	t := l.deadlines.updatedTable([]string{key})
	if t == nil {
		return false, cluster.ErrNoLeader
	}
	return t.Mark(key, registered), nil
}

// Collectors returns the Prometheus metrics about removed brokers and replaced masters. The caller adds them to a
// registry.
func (l *LeaderTasks) Collectors() []prometheus.Collector {
	return append(l.expirer.collectors(),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "masters_replaced_total", Help: "Masters that this peer, as the leader, replaced because they were gone."},
			func() float64 { return float64(l.elector.Replaced()) }),
		gaugeOf("groups_without_master", "Broker groups in which no broker can become master, at the leader.", func() float64 { return float64(l.elector.Masterless()) }))
}
