package nameserver

import (
	"context"

	"namesrv/nameserver/peers"
	"namesrv/nameserver/presence"
	"namesrv/nameserver/store"
)

// The types of the subpackages that appear in the API of this package.
type (
	Tables          = store.Tables
	Group           = store.Group
	LeaderlessReads = store.LeaderlessReads
	Connection      = presence.Connection
)

// The values of LeaderlessReads.
const (
	AnswerRoutes  = store.AnswerRoutes
	AnswerAll     = store.AnswerAll
	AnswerNothing = store.AnswerNothing
)

// ErrRefused means that a request is invalid or would do harm. Nothing was changed, and the error text gives the reason.
var ErrRefused = store.ErrRefused

// NewTables returns empty tables.
func NewTables() *Tables { return store.NewTables() }

// WithClient returns a context for changes that the history attributes to a client of the HTTP port.
func WithClient(ctx context.Context, addr, program string) context.Context {
	return store.WithClient(ctx, addr, program)
}

// WithUnconfirmed returns a context whose reads call notify if they are answered from tables that may be outdated.
func WithUnconfirmed(ctx context.Context, notify func()) context.Context {
	return store.WithUnconfirmed(ctx, notify)
}

// AskConnections asks all peers which of the given brokers are connected to them.
func AskConnections(ctx context.Context, members peers.Members, keys []string) map[string][]Connection {
	return presence.AskConnections(ctx, members, keys)
}
