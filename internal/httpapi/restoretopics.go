package httpapi

import (
	"net/http"
	"strconv"

	"namesrv/admin/api"
	"namesrv/remoting/protocol"
)

// restoreTopics takes its options from the path, because a peer would silently ignore a query parameter
// that it does not know.
func (h *handler) restoreTopics(r *http.Request) (any, error) {
	if r.URL.Query().Has("perm") {
		return nil, failure(api.KindBadRequest, "put the permission in the path, as in restore-topics/perm/6")
	}
	if r.URL.Query().Has("type") {
		return nil, failure(api.KindBadRequest, "put the type in the path, as in restore-topics/type/NORMAL")
	}
	options, err := parseRestoreOptions(r.PathValue)
	if err != nil {
		return nil, err
	}
	created, left, err := h.Tables.RestoreTopics(r.Context(), r.PathValue("name"), options)
	return api.RestoredTopics{Created: created, Left: left}, err
}

func (h *handler) restorePlan(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	return h.Tables.RestorePlan(r.Context(), r.PathValue("name"), options)
}

func parseRestoreOptions(param func(name string) string) (options api.RestoreTopicsOptions, err error) {
	options.Perm, _ = strconv.Atoi(param("perm"))
	options.Type = param("type")
	switch {
	case param("perm") != "" && !api.IsPermission(options.Perm):
		return options, failure(api.KindBadRequest, "perm must be 2, 4 or 6")
	case options.Type != "" && !protocol.ParseMessageType(options.Type).IsSet():
		return options, failure(api.KindBadRequest, "type must be a message type, such as NORMAL or FIFO")
	}
	return options, nil
}
