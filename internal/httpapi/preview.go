package httpapi

import (
	"errors"
	"net/http"

	"namesrv/admin/api"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/diagnose/dryrun"
)

func (h *handler) preview(r *http.Request) (any, error) {
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	query := r.URL.Query()
	op := api.Operation{Action: api.Action(query.Get("action")), Name: query.Get("name"), Value: query.Get("value")}
	return dryrun.Of(view.State, op)
}

func (h *handler) previewKV(r *http.Request) (any, error) {
	entries, err := decodeKVBatch(r)
	if err != nil {
		return nil, err
	}
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	return dryrun.OfKV(view.State, entries)
}

// keyMovesOf reduces a preview to its moved keys. An unknown broker moves none.
func keyMovesOf(preview callFunc) callFunc {
	return func(r *http.Request) (any, error) {
		response, err := preview(r)
		if failed, ok := errors.AsType[*api.Error](err); ok && failed.Kind == api.KindNotFound {
			return api.KeyMoves{}, nil
		}
		p, _ := response.(api.Preview)
		return p.KeyMoves, err
	}
}
