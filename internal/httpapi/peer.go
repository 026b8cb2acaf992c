package httpapi

import (
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/server/config"
)

// Peer contains the parts of a running peer that the HTTP API and the web UI use.
type Peer struct {
	Config  *config.Config
	Node    *cluster.Node
	Service *nameserver.Service
	Tables  *store.Tables

	Started     time.Time
	Connections func() int             // returns the number of connections to the client port
	Listening   func() bool            // reports whether the client port is open for new connections
	AccessState func() api.AccessState // says how well the client port is protected
}
