package web

import (
	"context"

	"golang.org/x/sync/semaphore"

	"namesrv/admin/api"
	"namesrv/fsm"
)

// maxBuilds is how many different pages are built at the same time. After a change, all viewers reload at once, and
// each page visits every topic. Dozens of them would keep Raft's heartbeats from a single CPU.
const maxBuilds = 4

// limitedSource is the Source of a page that holds one of the maxBuilds slots. It frees the slot during the calls that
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

func (s limitedSource) Clients(ctx context.Context, topic string) (api.ClientList, error) {
	defer s.yield()()
	return s.Source.Clients(ctx, topic)
}

func (s limitedSource) Settings(ctx context.Context) ([]api.Setting, error) {
	defer s.yield()()
	return s.Source.Settings(ctx)
}

func (s limitedSource) Views(ctx context.Context) ([]api.View, error) {
	defer s.yield()()
	return s.Source.Views(ctx)
}
