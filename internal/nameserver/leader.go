package nameserver

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/cluster"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/isolated"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/notify"
	"namesrv/internal/nameserver/outages"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/store"
)

// LeaderTasks does what only the Raft leader has to do. It removes brokers that are gone, and elects new masters in
// broker groups that use the controller. It also tells brokers when the smallest broker id of their group (a master and
// its slaves) has changed. Every peer has one LeaderTasks, and calls its method Lead when it becomes the leader.
type LeaderTasks struct {
	tables   *store.Tables
	sessions *Sessions
	expirer  *liveness.Expirer
	notifier *notify.Notifier
	elector  *controller.Elector
	report   func() (*peerpb.PeerReport, error)
	access   func() ([]byte, error)
	log      hclog.Logger

	journals  atomic.Pointer[isolated.JournalReceiver] // nil unless this peer leads
	electedIn uint64                                   // term of the last call of Lead, which is called again in the same term after a failure of the disk
}

// LeaderConfig configures LeaderTasks.
type LeaderConfig struct {
	Interval time.Duration        // time between two scans for brokers that are gone
	Sender   *brokerclient.Client // sends notices and questions to brokers; if it is nil, none are sent
	// Report returns the settings, certificates, disk space and clock of this peer, for peers that look for problems in
	// the cluster.
	Report func() (*peerpb.PeerReport, error)
	// Access returns the report of this peer for QueryAccess.
	Access func() ([]byte, error)
	Logger hclog.Logger
}

// NewLeaderTasks returns the leader's tasks for one peer. They do nothing until Lead is called.
func NewLeaderTasks(cfg LeaderConfig, tables *store.Tables, sessions *Sessions) *LeaderTasks {
	return &LeaderTasks{
		tables:   tables,
		sessions: sessions,
		expirer:  liveness.NewExpirer(tables, sessions.clock, cfg.Interval, cfg.Logger),
		notifier: notify.NewNotifier(tables, cfg.Sender, cfg.Logger),
		elector:  controller.NewElector(tables, sessions.heartbeats, cfg.Sender, cfg.Logger.ResetNamed("namesrv.controller")),
		report:   cfg.Report,
		access:   cfg.Access,
		log:      cfg.Logger,
	}
}

// Lead runs all tasks until this peer's leadership ends. It is meant for cluster.Config.Lead.
func (l *LeaderTasks) Lead(ctx context.Context, lead cluster.Leadership) {
	applied := lead.Node.Applied()
	l.journals.Store(&isolated.JournalReceiver{Node: lead.Node, Term: lead.Term, Tables: l.tables, Expirer: l.expirer})
	defer l.journals.Store(nil)
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { l.notifier.Run(ctx, applied) })
	running.Go(func() { l.elector.Lead(ctx, lead.Node, lead.Term) })
	isNewTerm := l.electedIn != lead.Term
	running.Go(func() {
		outages.Record(ctx, outages.Config{Leadership: lead, Tables: l.tables, IsNewTerm: isNewTerm, Log: l.log})
	})
	if isNewTerm {
		l.electedIn = lead.Term
		running.Go(func() { l.recordElection(ctx, lead) })
	}
	l.expirer.Lead(ctx, lead.Node, lead.Term)
}

// Renew implements cluster.Renewer: it extends the deadlines of brokers that are registering again, and returns the
// brokers that the leader does not know or is removing.
func (l *LeaderTasks) Renew(keys []string) (refused []string) {
	return l.expirer.Renew(keys)
}

// Collectors returns the Prometheus metrics about removed brokers and replaced masters. The caller adds them to a
// registry.
func (l *LeaderTasks) Collectors() []prometheus.Collector {
	expired := func(reason string, n *atomic.Uint64) prometheus.Collector {
		return counterOf("expired_addresses_total",
			"Broker addresses removed by this peer as leader, after silence or because their last connection closed.",
			prometheus.Labels{"reason": reason}, n)
	}
	return []prometheus.Collector{
		expired("silence", &l.expirer.Silent),
		expired("connection", &l.expirer.Closed),
		counterOf("expiry_postponed_total",
			"Broker addresses whose expiry was postponed by one timeout period because too many brokers stopped "+
				"sending heartbeats at once.",
			nil, &l.expirer.Postponed),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: metricsNamespace, Name: "masters_replaced_total",
			Help: "Broker master failovers that this peer performed as the leader."},
			func() float64 { return float64(l.elector.Replaced()) }),
		gaugeOf("groups_without_master", "Broker groups in which no broker can become master. Reported by the leader.",
			func() float64 { return float64(l.elector.Masterless()) }),
	}
}
