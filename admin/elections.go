package admin

import (
	"context"
	"net/http"
	"strconv"

	"namesrv/admin/api"
)

// Elections contains the methods for broker groups whose masters are elected by the RocketMQ controller in this name
// server. While the controller is turned off, all methods return an error of KindRefused.
type Elections interface {
	// ReplicaGroups returns the broker groups that use the controller, sorted by name.
	ReplicaGroups(ctx context.Context) ([]api.ReplicaGroup, error)
	// ElectMaster makes a broker the master of its group. It fails if the broker is not alive, or if it is not in sync and
	// may therefore lack acknowledged messages.
	ElectMaster(ctx context.Context, broker string, id int64) error
	// CleanReplicas removes brokers from their group. Use it for brokers that will never start again. Without ids, it
	// removes the whole group.
	CleanReplicas(ctx context.Context, broker string, ids []int64) error
}

func (h *handler) electMaster(r *http.Request) (any, error) {
	ids, err := parseIDs(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	return nil, h.Tables.ElectMaster(r.Context(), r.PathValue("name"), ids[0])
}

func (h *handler) cleanReplicas(r *http.Request) (any, error) {
	ids, err := parseIDs(r.URL.Query()["id"]...)
	if err != nil {
		return nil, err
	}
	return nil, h.Tables.CleanReplicas(r.Context(), r.PathValue("name"), ids)
}

func parseIDs(texts ...string) (ids []int64, err error) {
	for _, text := range texts {
		id, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, failure(api.KindBadRequest, "the broker ID %q is no number", text)
		}
		ids = append(ids, id)
	}
	return ids, nil
}
