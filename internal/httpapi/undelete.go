package httpapi

import (
	"context"
	"net/http"

	"namesrv/admin/api"
)

// DeletedTopics recreates recently deleted topics.
type DeletedTopics interface {
	// UndeleteTopic creates a deleted topic on its former brokers, and returns the outcome for each of them.
	UndeleteTopic(ctx context.Context, topic string, options api.RestoreTopicsOptions) (api.Undeletion, error)
	// UndeletePlan returns what UndeleteTopic would do.
	UndeletePlan(ctx context.Context, topic string, options api.RestoreTopicsOptions) (api.Undeletion, error)
}

func (h *handler) undeleteTopic(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	done, err := h.Tables.UndeleteTopic(r.Context(), r.PathValue("topic"), options)
	created := 0
	for _, b := range done.Brokers {
		if b.State == api.UndeleteCreated {
			created++
		}
	}
	addAuditFields(r, "brokers", len(done.Brokers), "created", created)
	return done, err
}

func (h *handler) undeletePlan(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	return h.Tables.UndeletePlan(r.Context(), r.PathValue("topic"), options)
}
