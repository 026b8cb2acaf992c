package httpapi

import (
	"net/http"
	"strconv"

	"namesrv/admin/api"
)

func (h *handler) drain(r *http.Request) (any, error) {
	index, err := h.Tables.Drain(r.Context(), r.PathValue("name"))
	return api.Drained{Index: index}, err
}

func (h *handler) drainEffect(r *http.Request) (any, error) {
	return h.Tables.DrainEffect(r.Context(), r.PathValue("name"))
}

func (h *handler) undrain(r *http.Request) (any, error) {
	return nil, h.Tables.Undrain(r.Context(), r.PathValue("name"))
}

func (h *handler) writers(r *http.Request) (any, error) {
	index, err := strconv.ParseUint(r.URL.Query().Get("drained"), 10, 64)
	if err != nil {
		return nil, failure(api.KindBadRequest, "the \"drained\" parameter must be the log index returned by "+
			"the drain request")
	}
	return h.Tables.Writers(r.Context(), r.PathValue("name"), index)
}
