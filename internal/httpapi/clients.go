package httpapi

import (
	"net/http"

	"namesrv/admin/api"
	"namesrv/internal/util/input"
)

func (h *handler) clients(r *http.Request) (any, error) {
	list, err := h.Tables.Clients(r.Context(), r.URL.Query().Get("topic"))
	return withoutNil(list), err
}

func (h *handler) unknownTopics(r *http.Request) (any, error) {
	list, err := h.Tables.UnknownTopics(r.Context())
	return withoutNil(list), err
}

func (h *handler) unusedTopics(r *http.Request) (any, error) {
	period, err := input.Duration(r.URL.Query().Get("period"))
	if err != nil || period <= 0 {
		return nil, failure(api.KindBadRequest, "period must be a duration, such as 168h")
	}
	unused, err := h.Tables.UnusedTopics(r.Context(), period)
	unused.Topics, unused.Unsure = orEmpty(unused.Topics), orEmpty(unused.Unsure)
	return unused, err
}

func withoutNil(list api.ClientList) api.ClientList {
	list.Clients, list.Peers = orEmpty(list.Clients), orEmpty(list.Peers)
	return list
}
