package httpapi

import (
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/diagnose/doctor"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/web"
	"namesrv/server/config"
)

// Peer contains the parts of a running peer that the views use.
type Peer struct {
	Config  *config.Config
	Node    *cluster.Node
	Service *nameserver.Service
	Tables  *store.Tables
	Doctor  *doctor.Doctor

	Started     time.Time
	Connections func() int             // returns the number of connections to the client port
	Listening   func() bool            // reports whether the client port is open for new connections
	AccessState func() api.AccessState // says how well the client port is protected
}

// Services are the sources of data for the HTTP API and the web pages.
type Services struct {
	Cluster   Cluster
	Tables    Tables
	Access    Access
	Addresses AddressViews
	Pages     web.Source
}

// New returns the views of a peer.
func New(p *Peer) Services {
	tables := &tablesService{Service: p.Service, cfg: p.Config, tables: p.Tables, node: p.Node, version: p.Config.Version}
	members := &clusterService{Node: p.Node, peer: p, clients: tables}
	return Services{Cluster: members, Tables: tables, Access: accessService{p}, Addresses: viewService{p}, Pages: &pageSource{clusterService: members, tablesService: tables}}
}
