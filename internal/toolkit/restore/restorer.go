package restore

import (
	"context"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/provision"
)

// Config configures a Restorer.
type Config struct {
	Store *store.Store
	// PutKV commits a KV entry.
	PutKV func(ctx context.Context, namespace, key, value string) error
	// Transport sends requests to brokers, with the limits that package provision states.
	Transport brokerclient.Transport
}

// Restorer runs the restores and undeletions of one peer. Its methods may be called from any goroutine.
type Restorer struct {
	store   *store.Store
	putKV   func(ctx context.Context, namespace, key, value string) error
	brokers provision.Client

	restores    jobs[Restoration] // by broker
	undeletions jobs[Undeletion]  // by topic
}

// New returns a Restorer.
func New(cfg Config) *Restorer {
	return &Restorer{store: cfg.Store, putKV: cfg.PutKV, brokers: provision.Client{
		Transport:    cfg.Transport,
		OnNoResponse: "Repeat the command when the peers can reach it",
		OnDenial:     "See the peers' rights in docs/reference/access.md",
	}}
}
