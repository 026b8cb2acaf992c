package inspect

import (
	"context"
	"fmt"

	"namesrv/admin/api"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/diagnose/dryrun"
)

// Preview returns what an operation would change for clients.
func (i *Inspector) Preview(ctx context.Context, op api.Operation) (api.Preview, error) {
	view, err := i.Store.Read(ctx, store.Routes)
	if err != nil {
		return api.Preview{}, err
	}
	return dryrun.Of(view.State, op)
}

// PreviewKV returns what storing KV entries would change for clients.
func (i *Inspector) PreviewKV(ctx context.Context, entries []api.KV) (api.Preview, error) {
	view, err := i.Store.Read(ctx, store.Routes)
	if err != nil {
		return api.Preview{}, err
	}
	return dryrun.OfKV(view.State, entries)
}

// DrainEffect returns what draining a broker group would change for producers.
func (i *Inspector) DrainEffect(ctx context.Context, broker string) (api.DrainEffect, error) {
	state, err := i.Store.UpToDate(ctx)
	if err != nil {
		return api.DrainEffect{}, err
	}
	if state.BrokerGroup(broker) == nil {
		return api.DrainEffect{}, fmt.Errorf("no broker %q: %w", broker, nameserver.ErrAbsent)
	}
	return dryrun.Drain(state, broker)
}
