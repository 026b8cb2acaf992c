package web

import (
	"context"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
)

// acquireSlot lets only one page at a time wait for Config.Slots, so that "namesrv status" and the periodic check never
// queue behind dozens of pages.
func (p *Pages) acquireSlot(ctx context.Context) error {
	if err := p.nextInLine.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.nextInLine.Release(1)
	return p.Slots.Acquire(ctx, 1)
}

// limitedSource is the Source of a page that holds one of Config.Slots. It frees the slot during the calls that
// wait for other peers, so that an outage does not delay the pages that explain it.
type limitedSource struct {
	Source
	pages *Pages
}

func (s limitedSource) yield() (resume func()) {
	s.pages.Slots.Release(1)
	return func() { _ = s.pages.acquireSlot(context.Background()) } // fails only if the context ends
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
