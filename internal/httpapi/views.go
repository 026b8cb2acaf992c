package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/internal/access"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

func (h *handler) routeInView(r *http.Request) (any, error) {
	view, topic := r.PathValue("view"), r.PathValue("topic")
	route, found, err := h.Peer.Service.RouteIn(r.Context(), view, topic)
	switch {
	case err != nil:
		return nil, err
	case !h.Peer.hasView(view):
		return nil, failure(api.KindRefused, "there is no view %q: to list the views, run namesrv view list", view)
	case !found:
		return nil, failure(api.KindNotFound, "no route for topic %q", topic)
	}
	return route, nil
}

func (p *Peer) hasView(name string) bool {
	return name == views.Default || p.hasListener(name) || slices.Contains(p.Tables.State().ViewNames(), name)
}

func (h *handler) setViewEntry(r *http.Request) (any, error) {
	value, err := decodeValue(r)
	if err != nil {
		return nil, err
	}
	entry, err := access.ParseViewEntry(r.PathValue("view"), r.PathValue("key"), value)
	if err != nil {
		return nil, failure(api.KindBadRequest, "%v", err)
	}
	return nil, h.Peer.changeView(r.Context(), entry)
}

// removeFromView removes one entry, or all if the path has no key.
func (h *handler) removeFromView(r *http.Request) (any, error) {
	return nil, h.Peer.changeView(r.Context(), views.Entry{View: r.PathValue("view"), Key: r.PathValue("key")})
}

// views returns the views that have an entry, or in which a broker has declared its address.
func (p *Peer) views(ctx context.Context) ([]api.View, error) {
	state, err := p.Service.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	var all []api.View
	for _, name := range state.ViewNames() {
		all = append(all, p.describeView(state.State, name))
	}
	return all, nil
}

func (p *Peer) describeView(state *fsm.State, name string) api.View {
	view := api.View{Name: name, Listener: p.hasListener(name), Addresses: map[string]string{}}
	for _, e := range state.Views().Entries() {
		switch {
		case e.View != name:
		case e.Key == views.From:
			view.From = strings.Split(e.Value, ",")
		default:
			view.Addresses[e.Key] = e.Value
		}
	}
	for g := range state.BrokerGroups() {
		for l := range state.RegisteredBrokersOf(g) {
			addr, source := state.Views().Address(name, l.Addr, l.Declared)
			view.Brokers = append(view.Brokers, api.ViewedBroker{Name: g.Name, ID: l.ID, Registered: l.Addr, Address: addr, Source: string(source)})
		}
	}
	return view
}

func (p *Peer) hasListener(name string) bool {
	_, found := p.Config.NamedListeners[name]
	return found
}

// changeView sets or removes an entry, see views.Entry. It fails if there is nothing to remove.
func (p *Peer) changeView(ctx context.Context, e views.Entry) error {
	state, err := p.Service.UpToDate(ctx)
	switch {
	case err != nil:
		return err
	case e.Value == "" && !state.Views().Has(e.View):
		return fmt.Errorf("the view %q has no entries: %w", e.View, nameserver.ErrAbsent)
	case e.Value == "" && e.Key != "" && state.Views().Value(e.View, e.Key) == "":
		return fmt.Errorf("the view %q has no entry %q: %w", e.View, e.Key, nameserver.ErrAbsent)
	}
	return p.Service.ChangeView(ctx, e)
}
