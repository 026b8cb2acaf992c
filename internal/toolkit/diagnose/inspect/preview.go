package inspect

import (
	"context"
	"fmt"

	"namesrv/admin/api"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/diagnose/dryrun"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// Preview returns what an operation would change for clients.
func (i *Inspector) Preview(ctx context.Context, op api.Operation) (api.Preview, error) {
	return i.preview(ctx, func(m *fleet.Model) (api.Preview, error) { return dryrun.Of(m, op) })
}

// PreviewKV returns what storing KV entries would change for clients.
func (i *Inspector) PreviewKV(ctx context.Context, entries []api.KV) (api.Preview, error) {
	return i.preview(ctx, func(m *fleet.Model) (api.Preview, error) { return dryrun.OfKV(m, entries) })
}

func (i *Inspector) preview(ctx context.Context, compute func(*fleet.Model) (api.Preview, error)) (api.Preview, error) {
	view, err := i.Store.Read(ctx, store.Routes)
	if err != nil {
		return api.Preview{}, err
	}
	tables := view.Source
	defer i.Doctor.AwaitSlot()()
	return compute(i.Doctor.Models.Of(tables.State()))
}

// DrainEffect returns what draining a broker group would change for producers.
func (i *Inspector) DrainEffect(ctx context.Context, broker string) (api.DrainEffect, error) {
	if _, err := i.Store.UpToDate(ctx); err != nil {
		return api.DrainEffect{}, err
	}
	defer i.Doctor.AwaitSlot()()
	state := i.Store.State()
	if state.BrokerGroup(broker) == nil {
		return api.DrainEffect{}, fmt.Errorf("no broker %q: %w", broker, nameserver.ErrAbsent)
	}
	return dryrun.Drain(i.Doctor.Models.Of(state), broker)
}
