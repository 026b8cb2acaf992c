package nameserver

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/access"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/isolated"
	"namesrv/internal/nameserver/register"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/routes"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Config configures a Service.
type Config struct {
	OwnAddress func(*remoting.Conn) string // see controller.Config

	// LocalReads makes the service answer reads from this peer's tables without a read index. The responses may be
	// stale.
	LocalReads bool
	// WithoutLeader says which requests this peer answers from its own, possibly stale tables while it can reach no
	// leader.
	WithoutLeader store.LeaderlessReads
	// Guard decides who may send which request. If it is nil, the service creates one without keys.
	Guard *access.Guard
	// Settings are the settings that the service uses when it starts.
	Settings settings.Settings
	// SaveSettings saves changes of this peer's own settings for the next start. If it is nil, a restart reverts such
	// changes.
	SaveSettings SaveSettings
	// NodeID is the node ID of this peer, for the history of changes.
	NodeID string
	// Brokers sends requests to brokers.
	Brokers *brokerclient.Client

	Logger hclog.Logger
}

// Service answers the requests of brokers, clients and tools. Each of its embedded types handles one kind of request.
// The HTTP API calls their exported methods.
type Service struct {
	*store.Store
	*topicHandlers
	*brokerHandlers
	*kvHandlers
	*settingHandlers
	Controller *controller.Handlers
	Replayer   *isolated.JournalReplayer

	routes        *routes.Handlers
	registrations *register.Handlers
	sessions      *Sessions
	admission     reply.Admission
	guard         *access.Guard
	log           hclog.Logger
}

// NewService returns the name server of one peer.
func NewService(cfg Config, tables *store.Tables, raft store.RaftCluster, sessions *Sessions) *Service {
	if cfg.Guard == nil {
		cfg.Guard = access.NewGuard(access.Config{Policy: func() string { return tables.State().AccessPolicy() }})
	}
	data := store.New(store.Config{Tables: tables, Raft: raft, NodeID: cfg.NodeID, LocalReads: cfg.LocalReads, WithoutLeader: cfg.WithoutLeader})
	audit := &auditLog{log: cfg.Logger.Named("audit"), raft: raft}
	s := &Service{
		Store:           data,
		topicHandlers:   &topicHandlers{Store: data, audit: audit},
		brokerHandlers:  &brokerHandlers{Store: data, audit: audit},
		kvHandlers:      newKVHandlers(data, audit),
		settingHandlers: newSettingHandlers(cfg, data, audit),
		sessions:        sessions,
		guard:           cfg.Guard,
		log:             cfg.Logger,
	}
	s.Controller = controller.NewHandlers(controller.Config{Store: data, Raft: raft, Heartbeats: sessions.heartbeats, Brokers: cfg.Brokers, OwnAddress: cfg.OwnAddress,
		Failure: reply.FailureOf, Audit: audit.record, Logger: cfg.Logger.Named("controller")})
	s.admission.Clock = sessions.clock
	s.routes = routes.NewHandlers(data, sessions.clients, s.isWarmingUp)
	s.registrations = register.NewHandlers(data, &s.admission, sessions.brokers, s.Controller, cfg.Logger)
	s.topicHandlers.created = s.registrations.TopicCreated
	s.Replayer = isolated.New(isolated.Config{Store: data, Sessions: sessions.brokers, Clock: sessions.clock, Logger: cfg.Logger.Named("alone")})
	return s
}

// Route returns the route of a topic as standard JSON, or false if the topic has no route.
func (s *Service) Route(ctx context.Context, topic string) (body json.RawMessage, found bool, err error) {
	return s.routes.Route(ctx, topic, "")
}

// DropMissingTopics removes the routes of topics that their masters no longer have, until ctx ends.
func (s *Service) DropMissingTopics(ctx context.Context) { s.registrations.DropMissingTopics(ctx) }

// Disputes returns the pairs of live brokers that claim one broker ID at this peer.
func (s *Service) Disputes() []register.IDConflict { return s.registrations.Disputes() }

// RepeatedRefusals returns the brokers that this peer refuses, refuses their ID, or tells no master.
func (s *Service) RepeatedRefusals() []register.RepeatedRefusal {
	return s.registrations.RepeatedRefusals()
}

// Pools are the queues in which requests wait for a worker. Route queries have their own queue, as on the Apache name
// server, so that no other request delays them. Requests for lists also have their own queue, because a long list takes
// time to build and must not delay brokers.
type Pools struct {
	Routes  *remoting.Pool
	Lists   *remoting.Pool
	Default *remoting.Pool
}

// Default returns the processor for requests whose code is not supported. It answers them with an error.
func (s *Service) Default(pools Pools) remoting.Processor {
	return remoting.Processor{Pool: pools.Default, Handle: func(_ context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
		return protocol.NewResponse(protocol.RequestCodeNotSupported, fmt.Sprintf(" request type %d not supported", req.Code))
	}}
}

// Codes returns the supported request codes.
func (s *Service) Codes() []protocol.Code {
	return slices.Sorted(maps.Keys(s.endpoints(Pools{})))
}

// OnEvent must be called when a client has connected or disconnected. It is meant for remoting.ServerConfig.OnEvent.
//
// A broker counts as disconnected only if it has closed its last connection itself. If it was waiting for a response, a
// probe must fail too. In all other cases, the broker stays registered until its timeout has passed, for example if this
// server closed the connection, or is about to stop. If a connection is reset, the broker counts as having closed it.
// This often happens when its process is killed, and cannot be told apart from a reset by a firewall.
func (s *Service) OnEvent(kind remoting.EventKind, c *remoting.Conn) {
	if kind == remoting.Connected {
		c.Caller = newVisit(c)
		s.sessions.clients.Connected(c)
		return
	}
	s.sessions.clients.Disconnected(c)
	s.sessions.heartbeats.Disconnected(c.ID(), kind)
	s.registrations.LogDisconnected(c, s.sessions.brokers.ConnectionEnded(c.ID(), kind))
}
