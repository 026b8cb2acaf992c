package httpapi

import (
	"context"
	"encoding/json"
	"net/http"

	"namesrv/admin/api"
	"namesrv/fsm/views"
	"namesrv/internal/access"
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
