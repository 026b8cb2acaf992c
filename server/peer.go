package server

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"namesrv/cluster"
	"namesrv/internal/access"
	"namesrv/internal/backups"
	"namesrv/internal/brokerauth"
	"namesrv/internal/format1"
	"namesrv/internal/httpapi"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/peerreport"
	"namesrv/internal/settings"
	"namesrv/internal/tlsconf"
	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/util/pauseclock"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/trend"
	"namesrv/remoting"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// maxBrokerResponse is the largest response that this server accepts from a broker, in bytes. Real responses have at
// most 20 KB, but anyone can register an address as a broker.
const maxBrokerResponse = 64 << 10

// runningPeer contains the components of a running server.
type runningPeer struct {
	cfg      *config.Config
	names    *sysio.CachingNetwork // the same as cfg.Network
	clock    *pauseclock.Clock
	tables   *store.Tables
	sessions *nameserver.Sessions
	outgoing *remoting.Client   // connections to brokers
	probing  *remoting.Client   // the same, but a new one for each request
	signing  *brokerauth.Client // signs requests, and sends them over these connections
	brokers  *brokerclient.Client
	leading  *nameserver.LeaderTasks
	node     *cluster.Node
	service  *nameserver.Service
	metrics  *metrics
	gate     *handshake.Acceptor
	tlsFile  map[string]string // the settings that tls.config.file had at the start
	refusals *refusals
	keys     *accessKeysFile
	token    *tokenWatcher
	guard    *access.Guard
	clients  *remoting.Server // server of the client port
	admin    *http.Server
	toolkit  *toolkit
	backups  *backups.Scheduler // nil without --backup-dir
	trend    trend.Recorder     // figures of the last hour, for the web page

	advertise    *advertiseCheck
	verifyBroker func(context.Context, string) (net.Conn, error) // see doctor.Peer

	filePolicy atomic.Pointer[access.Policy] // policy in --access-policy-file at the start; nil if there is none

	fileSettings map[string]string // cluster-wide values in the -c file
	lastInputs   *startupInputs    // what the previous start has recorded; nil if nothing

	restartProblem atomic.Pointer[peerreport.RestartProblem] // nil if a restart would succeed

	listening atomic.Bool // whether the client port is open for new connections
	adminAddr string      // HOST:PORT of the admin port, for the message at the first start

	removed chan struct{}           // closed when the cluster has removed this peer; a second later, the context failed is canceled
	failed  context.Context         // canceled when this peer cannot continue; the cause of the context is the reason
	fail    context.CancelCauseFunc // cancels the context failed
	served  chan error              // receives the error with which a client port or the admin port stopped
}

// open creates the components of a peer and opens the admin port and the peer port. If it returns
// an error, it has closed both ports again.
func open(ctx context.Context, cfg *config.Config, names *sysio.CachingNetwork) (_ *runningPeer, err error) {
	token, err := checkStart(cfg)
	if err != nil {
		return nil, err
	}
	p := &runningPeer{
		cfg:     cfg,
		names:   names,
		removed: make(chan struct{}),
		served:  make(chan error, 1+len(cfg.ClientListeners())),
	}
	p.failed, p.fail = context.WithCancelCause(context.Background())
	cfg.Certificates = new(certwatch.Inventory)
	if err := p.openClientTLS(); err != nil {
		return nil, err
	}
	if p.keys, err = openKeysFile(cfg); err != nil {
		return nil, err
	}
	if err := format1.Prepare(cfg.DataDir, cfg.Logger); err != nil {
		return nil, err
	}
	admins, err := listenAdmin(cfg)
	if err != nil {
		return nil, err
	}
	p.adminAddr = withPort(cfg.AdminAdvertise, admins).String()
	peers, err := listenOrMove(cfg, config.FlagPeerListen, settings.PeerListen, &cfg.PeerListen, &cfg.PeerAdvertise)
	if err != nil {
		return nil, errors.Join(err, admins.Close())
	}
	cfg.Show(settings.PeerAdvertise, cfg.PeerAdvertise.String())
	if err := p.join(ctx, peers, admins); err != nil {
		_ = peers.Close() // cluster.Open may have closed the listener already
		return nil, errors.Join(err, admins.Close())
	}
	if p.node.WasMember() { // otherwise, a record would be that of an earlier membership
		p.lastInputs = readInputs(cfg.DataDir)
	}
	guard, refused := p.newGuard()
	p.guard = guard
	p.service = p.newService()
	p.metrics = newMetrics(p.service.Codes(), buildInfo(cfg))
	p.metrics.registry.MustRegister(p.node.Collector(), refused, droppedLogLines(cfg))
	p.metrics.registry.MustRegister(p.service.Collectors()...)
	p.backups = p.newBackups()
	p.metrics.registry.MustRegister(p.backups.Collectors()...)
	p.metrics.registry.MustRegister(p.leading.Collectors()...)
	p.metrics.registry.MustRegister(p.toolkit.doctor.Collectors()...)
	p.refusals = newRefusals(cfg.Logger.Named("tls"), p.metrics.registry)
	p.openToolkit()
	p.clients = p.newClientServer()
	p.token = watchToken(cfg, token, p.adminHandlers())
	p.admin = httpapi.NewServer(p.token, cfg.Logger.Named("admin"))
	p.admin.Handler = p.token.endingStreams(p.admin.Handler)
	go func() { p.served <- p.admin.Serve(admins) }()
	return p, nil
}

// checkStart checks the configuration, the data directory and the client address before any port is opened.
func checkStart(cfg *config.Config) (token string, err error) {
	if err := cmp.Or(keepPeerPort(cfg), cfg.Validate()); err != nil {
		return "", err
	}
	warnAboutLoopback(cfg)
	if !cfg.PeersAuthenticated() {
		cfg.Logger.Warn("--peer-network-trusted: any machine that can connect to the peer port can pose as a peer", "--peer-listen", cfg.PeerListen)
	}
	if token, err = adminToken(cfg, createToken); err != nil {
		return "", err
	}
	if err := createDataDir(cfg.DataDir); err != nil {
		return "", err
	}
	listeners, err := listenForClients(cfg) // only checks that the addresses are free, because the client port opens last
	return token, errors.Join(err, closeAll(listeners))
}

// openClientTLS prepares TLS for the client port and for connections to brokers.
func (p *runningPeer) openClientTLS() (err error) {
	p.tlsFile = tlsconf.FileSettings(p.cfg)
	mode := tlsconf.ClientMode(p.cfg)
	if p.gate, err = tlsconf.ClientGate(p.cfg, mode); err != nil {
		return err
	}
	selfDial, err := tlsconf.SelfDial(p.cfg, mode)
	if err != nil {
		return err
	}
	p.advertise = newAdvertiseCheck(p.cfg, selfDial)
	dial, err := tlsconf.BrokerDial(p.cfg, mode)
	if dial == nil { // without TLS
		dial = p.names.Dial
	} else if tlsconf.VerifiesBrokers(p.cfg) {
		p.verifyBroker = dial
	}
	client := remoting.ClientConfig{Dial: dial, MaxFrame: maxBrokerResponse, Timeout: peerrpc.Timeout(p.profile().RoundTrip)}
	p.outgoing = remoting.NewClient(client)
	p.toolkit = newToolkit(dial)
	client.NoReuse = true
	p.probing = remoting.NewClient(client)
	return err
}

// sign returns a transport that signs the requests to brokers.
func (p *runningPeer) sign(client *remoting.Client) *brokerauth.Client {
	return brokerauth.New(brokerauth.Config{Remoting: client, Key: p.cfg.BrokerAccessKey, Keys: p.keys.get, State: p.tables.State})
}

// profile returns the Raft timing that the configuration selects.
func (p *runningPeer) profile() cluster.Profile {
	if p.cfg.WAN {
		return cluster.WAN
	}
	return cluster.LAN
}

// join starts the Raft node of this peer. The parameters are the listeners of the peer port and of the admin port.
func (p *runningPeer) join(ctx context.Context, peerPort, admins net.Listener) error {
	p.clock, p.tables = pauseclock.NewSimulatedClock(p.cfg.IsPaused), store.NewTables()
	p.signing = p.sign(p.outgoing)
	p.brokers = brokerclient.New(brokerclient.Config{
		Pooled:    p.signing,
		Fresh:     p.sign(p.probing),
		RoundTrip: p.profile().RoundTrip,
	})
	p.sessions = nameserver.NewSessions(p.tables, p.clock, p.brokers)
	p.leading = nameserver.NewLeaderTasks(nameserver.LeaderConfig{
		Interval: time.Duration(p.cfg.Settings.Int(settings.ScanInterval)) * time.Millisecond,
		Sender:   p.brokers,
		Report:   p.toolkit.doctor.OwnReport,
		Access:   p.toolkit.doctor.OwnAccess,
		Logger:   p.cfg.Logger.Named("liveness"),
	}, p.tables, p.sessions)
	conf, err := p.clusterConfig(peerPort, admins)
	if err != nil {
		return err
	}
	conf.Interrupted = ctx.Err
	p.cfg.Logger.Info("starting", "version", p.cfg.Version)
	p.node, err = cluster.Open(conf)
	return err
}
