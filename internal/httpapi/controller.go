package httpapi

import (
	"net/http"
	"strconv"

	"namesrv/admin/api"
)

func (h *handler) electMaster(r *http.Request) (any, error) {
	ids, err := parseIDs(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return h.Tables.ElectMaster(r.Context(), r.PathValue("name"), ids[0])
}

func (h *handler) cleanMembers(r *http.Request) (any, error) {
	ids, err := parseIDs(r.URL.Query()["id"]...)
	if err != nil {
		return nil, err
	}
	return nil, h.Tables.CleanMembers(r.Context(), r.PathValue("name"), ids)
}

func parseIDs(texts ...string) (ids []int64, err error) {
	for _, text := range texts {
		id, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, failure(api.KindBadRequest, "the broker ID %q is not a number", text)
		}
		ids = append(ids, id)
	}
	return ids, nil
}
