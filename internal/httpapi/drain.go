package httpapi

import (
	"net/http"
	"strconv"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/nameserver"
)

func (h *handler) drain(r *http.Request) (any, error) {
	index, err := h.Peer.Service.Drain(r.Context(), r.PathValue("name"))
	return api.Drained{Index: index}, err
}

func (h *handler) undrain(r *http.Request) (any, error) {
	return nil, h.Peer.Service.Undrain(r.Context(), r.PathValue("name"))
}

// writers counts the clients that have not asked for new routes since the drain with the log index in the query.
func (h *handler) writers(r *http.Request) (any, error) {
	index, err := strconv.ParseUint(r.URL.Query().Get("drained"), 10, 64)
	if err != nil {
		return nil, failure(api.KindBadRequest, "the \"drained\" parameter must be the log index returned by "+
			"the drain request")
	}
	p, broker := h.Peer, r.PathValue("name")
	responses := nameserver.QueryWriters(r.Context(), p.Node, broker, index)
	list := p.clientList(responses)
	isUndrained := p.Node.Applied() >= index && !p.Tables.State().IsDrained(broker)
	w := api.Writers{Writers: len(list.Clients) + list.LeftOut, Undrained: isUndrained}
	for _, response := range responses {
		w.Clients += int(response.Users)
	}
	if len(list.Clients) > 0 {
		w.Example = list.Clients[0].Address
	}
	for _, peer := range list.Peers {
		if !peer.Answered || time.Since(peer.Since) < api.PollInterval {
			w.Unsure = append(w.Unsure, peer.Peer)
		}
	}
	return w, nil
}
