package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/internal/access"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

// AddressViews gives the HTTP API access to the address views.
type AddressViews interface {
	// List returns the views that have an entry, or in which a broker has declared its address.
	List(ctx context.Context) ([]api.View, error)
	// Route is like Routes.Route, with the addresses of a view.
	Route(ctx context.Context, view, topic string) (route json.RawMessage, found bool, err error)
	// Change sets or removes an entry, see views.Entry. If there is nothing to remove, the error has KindNotFound.
	Change(ctx context.Context, e views.Entry) error
	// Port returns the port of this peer's listener for a view, or 0 if it has none.
	Port(view string) int
	// ListenerAddresses is like Cluster.ClientAddresses, but returns the ports of the listener of a view. It leaves out
	// peers without this listener.
	ListenerAddresses(view string) []string
	// Known returns the entries in the tables of this peer. It must not block.
	Known() *views.Set
}

func (h *handler) listViews(r *http.Request) (any, error) { return h.Views.List(r.Context()) }

func (h *handler) routeInView(r *http.Request) (any, error) {
	topic := r.PathValue("topic")
	route, found, err := h.Views.Route(r.Context(), r.PathValue("view"), topic)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no route for topic %q", topic)
	}
	return route, err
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
	return nil, h.Views.Change(r.Context(), entry)
}

// removeFromView removes one entry, or all if the path has no key.
func (h *handler) removeFromView(r *http.Request) (any, error) {
	return nil, h.Views.Change(r.Context(), views.Entry{View: r.PathValue("view"), Key: r.PathValue("key")})
}

// viewService implements AddressViews.
type viewService struct{ peer *Peer }

func (v viewService) List(ctx context.Context) ([]api.View, error) {
	state, err := v.peer.Service.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	var all []api.View
	for _, name := range state.ViewNames() {
		all = append(all, v.describe(state.State, name))
	}
	return all, nil
}

func (v viewService) describe(state *fsm.State, name string) api.View {
	view := api.View{Name: name, Listener: v.hasListener(name), Addresses: map[string]string{}}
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

func (v viewService) hasListener(name string) bool {
	_, found := v.peer.Config.NamedListeners[name]
	return found
}

func (v viewService) Route(ctx context.Context, view, topic string) (json.RawMessage, bool, error) {
	route, found, err := v.peer.Service.RouteIn(ctx, view, topic)
	if err == nil && view != views.Default && !v.hasListener(view) && !slices.Contains(v.peer.Tables.State().ViewNames(), view) {
		err = &api.Error{Kind: api.KindRefused, Message: fmt.Sprintf(
			"there is no view %q: to list the views, run namesrv view list", view)}
	}
	return route, found, err
}

func (v viewService) Change(ctx context.Context, e views.Entry) error {
	state, err := v.peer.Service.UpToDate(ctx)
	switch {
	case err != nil:
		return err
	case e.Value == "" && !state.Views().Has(e.View):
		return fmt.Errorf("the view %q has no entries: %w", e.View, nameserver.ErrAbsent)
	case e.Value == "" && e.Key != "" && state.Views().Value(e.View, e.Key) == "":
		return fmt.Errorf("the view %q has no entry %q: %w", e.View, e.Key, nameserver.ErrAbsent)
	}
	return v.peer.Service.ChangeView(ctx, e)
}

func (v viewService) Port(view string) int { return v.peer.Config.NamedListeners[view].Port }

// ListenerAddresses implements AddressViews.
func (v viewService) ListenerAddresses(view string) []string {
	return listenerAddresses(view, v.peer.listedMembers())
}

// listenerAddresses returns the advertised host and the listener's port of each member that has a listener.
func listenerAddresses(name string, members []api.Member) (addresses []string) {
	for _, m := range members {
		port := m.Listener(name).Port
		if host, _, err := net.SplitHostPort(m.Client); err == nil && port != 0 {
			addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return addresses
}

func (v viewService) Known() *views.Set { return v.peer.Tables.State().Views() }
