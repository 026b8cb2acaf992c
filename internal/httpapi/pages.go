package httpapi

import (
	"context"
	"iter"
	"slices"

	"namesrv/admin/api"

	"namesrv/fsm"
)

// pageSource gives the toolkit read access to this peer.
type pageSource struct{ *Peer }

func (s pageSource) State() *fsm.State { return s.Tables.Overlay.State() }

func (s pageSource) Stored() *fsm.State { return s.Tables.State() }

func (s pageSource) Status(context.Context) (api.Status, error) { return s.status(), nil }

func (s pageSource) Changed() <-chan struct{} { return s.Tables.Changed() }

// NewEvents includes the changes that this peer has seen while isolated, so that the history explains the result of
// State.
func (s pageSource) NewEvents(f api.EventFilter) api.Events {
	f.Unstored = true
	return s.events(f)
}

func (s pageSource) AllEvents(f api.EventFilter) iter.Seq[api.Event] {
	state, rate := s.State(), byNames("")
	if f.Topic != "" {
		rate = state.RelevanceTo(f.Topic)
	}
	return func(yield func(api.Event) bool) {
		for _, e := range slices.Backward(state.History().All()) {
			if isSelected(e, f) && rate(e) != fsm.Unrelated && !yield(shownEvent(e)) {
				return
			}
		}
	}
}

func (s pageSource) KV(ctx context.Context) (*fsm.State, error) {
	_, _, err := s.Service.GetKV(ctx, "", "") // returns an error if KV entries may be stale
	return s.Tables.State(), Translate(s.preferRemoval(ctx, err))
}

func (s pageSource) Settings(ctx context.Context) ([]api.Setting, error) {
	list, err := s.settings(ctx)
	return list, Translate(err)
}

func (s pageSource) Views(ctx context.Context) ([]api.View, error) {
	list, err := s.views(ctx)
	return list, Translate(err)
}
