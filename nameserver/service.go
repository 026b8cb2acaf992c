package nameserver

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/settings"
	"namesrv/nameserver/controller"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Config configures a Service.
type Config struct {
	// LocalReads makes the service answer reads from this peer's tables without a read index. The answers may be
	// outdated.
	LocalReads bool
	// WithoutLeader says which requests this peer answers from its own, possibly outdated tables while it can reach no
	// leader.
	WithoutLeader LeaderlessReads
	// ChangesFrom contains the networks from which brokers and tools can change something. Clients in all other
	// networks can only read. If the list is empty, every client can change everything.
	ChangesFrom []netip.Prefix
	// Settings are the settings that the service uses when it starts.
	Settings settings.Settings
	// SaveSettings saves changes of this peer's own settings for the next start. If it is nil, a restart reverts such
	// changes.
	SaveSettings SaveSettings
	// NodeID is the node ID of this peer, for the history of changes.
	NodeID string
	// Brokers sends requests to brokers.
	Brokers controller.Brokers

	Logger hclog.Logger
}

// Service answers the requests of brokers, clients and tools. Each of its embedded types handles one kind of request.
// The HTTP API calls their exported methods.
type Service struct {
	*store
	*registrationHandlers
	*routeHandlers
	*topicHandlers
	*brokerHandlers
	*kvHandlers
	*settingHandlers
	Controller *controller.Handlers

	admission   admission
	changesFrom changesFrom
	log         hclog.Logger
}

// NewService returns the name server of one peer.
func NewService(cfg Config, tables *Tables, group Group, sessions *Sessions) *Service {
	data := &store{tables: tables, group: group, nodeID: cfg.NodeID, localReads: cfg.LocalReads, withoutLeader: cfg.WithoutLeader, large: newLimiter(1), slowChange: newLimiter(1)}
	audit := &auditLog{log: cfg.Logger.Named("audit"), group: group, tables: tables}
	s := &Service{
		store:           data,
		topicHandlers:   &topicHandlers{store: data, audit: audit},
		brokerHandlers:  &brokerHandlers{store: data, audit: audit, brokers: cfg.Brokers},
		kvHandlers:      newKVHandlers(data, audit),
		settingHandlers: newSettingHandlers(cfg, data, audit),
		changesFrom:     cfg.ChangesFrom,
		log:             cfg.Logger,
	}
	s.Controller = controller.NewHandlers(controller.Config{Store: data, Group: group, Heartbeats: sessions.replicas, Brokers: cfg.Brokers,
		Failure: failureOf, Audit: audit.record, Logger: cfg.Logger.Named("controller"), TrustsSenders: len(cfg.ChangesFrom) > 0})
	s.admission.clock = sessions.clock
	s.routeHandlers = &routeHandlers{store: data, clients: sessions.clients, cache: newRouteCache(routeCacheBytes), isWarmingUp: s.settingHandlers.isWarmingUp}
	s.registrationHandlers = newRegistrationHandlers(data, &s.admission, sessions, s.Controller, cfg.Logger)
	return s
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
	return s.admission.orGoAway(remoting.Processor{Pool: pools.Default, Handle: func(_ context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
		return protocol.NewResponse(protocol.RequestCodeNotSupported, fmt.Sprintf(" request type %d not supported", req.Code))
	}})
}

// Processors returns the processor of each supported request code.
func (s *Service) Processors(pools Pools) map[protocol.Code]remoting.Processor {
	plain := func(h remoting.Handler) remoting.Processor {
		return s.admission.orGoAway(remoting.Processor{Handle: s.admission.withTimeLimit(requestLimit, withClientName(h)), Pool: pools.Default})
	}
	list := func(h remoting.Handler) remoting.Processor {
		return s.admission.orGoAway(remoting.Processor{Handle: s.admission.withTimeLimit(requestLimit, h), Pool: pools.Lists})
	}
	ordered := func(h remoting.Handler) remoting.Processor {
		return s.admission.orGoAway(remoting.Processor{Handle: withClientName(h), Pool: pools.Default, Ordered: true})
	}
	inline := func(now remoting.Inline, h remoting.Handler) remoting.Processor {
		return s.admission.orGoAway(remoting.Processor{Inline: now, Handle: h, Pool: pools.Default})
	}
	query := func(now remoting.Inline, h remoting.Handler, pool *remoting.Pool) remoting.Processor {
		return s.admission.orGoAway(remoting.Processor{Query: true, Inline: now, Handle: h, Pool: pool})
	}
	signOfLife := func(p remoting.Processor) remoting.Processor {
		p.Arrived = s.recordArrival
		return p
	}
	change := s.changesFrom.restrict
	route := query(s.routeInline, s.route, pools.Routes)
	route.Query = !s.localReads
	processors := map[protocol.Code]remoting.Processor{
		protocol.GetRouteInfoByTopic:          route,
		protocol.RegisterBroker:               change(signOfLife(ordered(s.register))),
		protocol.UnregisterBroker:             change(ordered(s.admission.withTimeLimit(requestLimit, s.unregister))),
		protocol.BrokerHeartbeat:              change(signOfLife(inline(s.heartbeatInline, s.heartbeat))),
		protocol.QueryDataVersion:             change(signOfLife(plain(s.queryDataVersion))),
		protocol.PutKVConfig:                  change(plain(s.putKV)),
		protocol.GetKVConfig:                  query(s.getKVInline, s.admission.withTimeLimit(requestLimit, s.getKV), pools.Default),
		protocol.DeleteKVConfig:               change(plain(s.deleteKV)),
		protocol.GetKVListByNamespace:         list(s.listKV),
		protocol.GetBrokerClusterInfo:         list(s.clusterInfo),
		protocol.GetBrokerMemberGroup:         plain(s.memberGroup),
		protocol.GetAllTopicList:              list(s.allTopics),
		protocol.GetTopicsByCluster:           list(s.topicsByCluster),
		protocol.GetSystemTopicList:           list(s.systemTopics),
		protocol.GetUnitTopicList:             list(s.unitTopics("unit", func(f int32) bool { return f&unitFlag != 0 })),
		protocol.GetHasUnitSubTopicList:       list(s.unitTopics("subscribed by units", func(f int32) bool { return f&unitSubFlag != 0 })),
		protocol.GetHasUnitSubUnunitTopicList: list(s.unitTopics("only subscribed by units", func(f int32) bool { return f&(unitFlag|unitSubFlag) == unitSubFlag })),
		protocol.DeleteTopicInNamesrv:         change(plain(s.deleteTopic)),
		protocol.RegisterTopicInNamesrv:       change(plain(s.registerTopic)),
		protocol.UpdateNamesrvConfig:          change(plain(s.updateConfig)),
		protocol.GetNamesrvConfig:             plain(s.getConfig),
		protocol.WipeWritePermOfBroker:        change(plain(s.permissionChange("wipe write permission", "wipeTopicCount", s.WipeWrite))),
		protocol.AddWritePermOfBroker:         change(plain(s.permissionChange("add write permission", "addTopicCount", s.AddWrite))),
	}
	processors[protocol.GetControllerConfig] = plain(s.Controller.IfEnabled(s.getConfig))
	processors[protocol.UpdateControllerConfig] = change(plain(s.Controller.IfEnabled(s.updateConfig)))
	for code, handler := range s.Controller.All() {
		processors[code] = change(plain(handler))
	}
	processors[protocol.GetSyncStateData] = change(list(s.Controller.All()[protocol.GetSyncStateData]))
	for code, p := range processors {
		p.Refuse = refusalFor
		processors[code] = p
	}
	return processors
}

// Codes returns the supported request codes.
func (s *Service) Codes() []protocol.Code {
	return slices.Sorted(maps.Keys(s.Processors(Pools{})))
}

// OnEvent must be called when a client has connected or disconnected. It is meant for remoting.ServerConfig.OnEvent.
//
// A broker counts as disconnected only if it has closed its last connection itself, and was not waiting for an answer.
// In all other cases, the broker stays registered until its timeout has passed, for example if this server closed the
// connection, or is about to stop. If a connection is reset, the broker counts as having closed it. This often happens
// when its process is killed, and cannot be told apart from a reset by a firewall.
func (s *Service) OnEvent(kind remoting.EventKind, c *remoting.Conn) {
	if kind == remoting.Connected {
		s.clients.Connected(c)
		return
	}
	s.clients.Disconnected(c)
	s.sessions.replicas.Disconnected(c.ID(), kind)
	if kind != remoting.Closed {
		s.sessions.connectionLost(c, kind)
	}
	s.logDisconnected(c, s.sessions.connectionEnded(c.ID(), kind == remoting.Closed && !s.admission.leaving.Load()))
}

// Leave makes the service answer every request with GO_AWAY, if the client understands it. The client then opens
// another connection and asks again. Call Leave after the listener is closed. Otherwise, the client could connect to
// this server again.
func (s *Service) Leave() { s.admission.leaving.Store(true) }
