package httpapi

import (
	"net/http"

	"namesrv/admin/api"

	"namesrv/internal/nameserver/store"
)

func (h *handler) route(r *http.Request) (any, error) {
	topic := r.PathValue("topic")
	route, found, err := h.Peer.Service.Route(r.Context(), topic)
	if err == nil && !found {
		err = failure(api.KindNotFound, "no route for topic %q", topic)
	}
	return route, err
}

func (h *handler) deleteTopic(r *http.Request) (any, error) {
	return nil, h.Peer.Service.DeleteTopic(r.Context(), r.PathValue("topic"), r.URL.Query().Get("cluster"))
}

func (h *handler) systemTopics(r *http.Request) (any, error) {
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	return view.State.SystemTopics().Names(), nil
}
