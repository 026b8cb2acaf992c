package web

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"

	"namesrv/admin/api"
	"namesrv/fsm"
)

// limitedSource is the Source of a page that holds one of Config.Slots. It frees the slot during the calls that
// wait for other peers, so that an outage does not delay the pages that explain it.
type limitedSource struct {
	Source
	slots *semaphore.Weighted
}

func (s limitedSource) yield() (resume func()) {
	s.slots.Release(1)
	return func() { _ = s.slots.Acquire(context.Background(), 1) } // fails only if the context ends
}

func (s limitedSource) KV(ctx context.Context) (*fsm.State, error) {
	defer s.yield()()
	return s.Source.KV(ctx)
}

// clientsTimeout is how long a page waits for the peers to list their clients.
const clientsTimeout = time.Second

func (s limitedSource) FindClients(ctx context.Context, f ClientFilter) api.ClientList {
	defer s.yield()()
	ctx, cancel := context.WithTimeout(ctx, clientsTimeout)
	defer cancel()
	return s.Source.FindClients(ctx, f)
}

func (s limitedSource) Settings(ctx context.Context) ([]api.Setting, error) {
	defer s.yield()()
	return s.Source.Settings(ctx)
}

func (s limitedSource) Views(ctx context.Context) ([]api.View, error) {
	defer s.yield()()
	return s.Source.Views(ctx)
}
