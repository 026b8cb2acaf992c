package nameserver

import (
	"context"
	"encoding/json"

	"namesrv/fsm"
	"namesrv/fsm/views"
)

// RouteIn returns the route of a topic for the clients of an address view, or false if the topic has no route.
func (s *Service) RouteIn(ctx context.Context, view, topic string) (body json.RawMessage, found bool, err error) {
	return s.routes.Route(ctx, topic, view)
}

// ChangeView sets or removes an entry of an address view, see views.Entry. The caller must have checked it.
func (s *Service) ChangeView(ctx context.Context, e views.Entry) error {
	change := []views.Entry{e}
	_, err := s.ChangeOrFail(ctx, fsm.ChangeViews(change, false), func(state *fsm.State) bool {
		return state.Views().With(change).Equal(state.Views())
	})
	return err
}

// ReplaceViews replaces all address views.
func (s *Service) ReplaceViews(ctx context.Context, all *views.Set) error {
	_, err := s.ChangeOrFail(ctx, fsm.ChangeViews(all.Entries(), true), func(state *fsm.State) bool { return state.Views().Equal(all) })
	return err
}
