package admin

import (
	"net/http"
	"strconv"

	"namesrv/admin/api"
)

// restoreTopics takes the permission from the path, because older peers would ignore a query parameter.
func (h *handler) restoreTopics(r *http.Request) (any, error) {
	if r.URL.Query().Has("perm") {
		return nil, failure(api.KindBadRequest, "put the permission in the path, as in restore-topics/perm/6")
	}
	perm, err := parsePerm(r.PathValue("perm"))
	if err != nil {
		return nil, err
	}
	created, left, err := h.Tables.RestoreTopics(r.Context(), r.PathValue("name"), perm)
	return api.RestoredTopics{Created: created, Left: left}, err
}

func (h *handler) restorePlan(r *http.Request) (any, error) {
	perm, err := parsePerm(r.URL.Query().Get("perm"))
	if err != nil {
		return nil, err
	}
	plan, err := h.Tables.RestorePlan(r.Context(), r.PathValue("name"), perm)
	return api.RestorePlan{Topics: orEmpty(plan.Topics), Static: orEmpty(plan.Static)}, err
}

// parsePerm returns 0 if no permission is given.
func parsePerm(text string) (int32, error) {
	perm, _ := strconv.Atoi(text)
	if text != "" && !api.IsPermission(perm) {
		return 0, failure(api.KindBadRequest, "perm must be 2, 4 or 6")
	}
	return int32(perm), nil
}
