package httpapi

import (
	"context"
	"net/http"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/diagnose/advice"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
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

func (v *tablesService) UndeletePlan(ctx context.Context, topic string,
	options api.RestoreTopicsOptions) (api.Undeletion, error) {
	view, err := v.Service.Read(ctx, store.Routes)
	if err != nil {
		return api.Undeletion{}, err
	}
	return shownUndeletion(nameserver.PlanUndelete(view.State, topic, restoreOptions(options)))
}

func (v *tablesService) UndeleteTopic(ctx context.Context, topic string,
	options api.RestoreTopicsOptions) (api.Undeletion, error) {
	return shownUndeletion(v.Service.UndeleteTopic(ctx, topic, restoreOptions(options)))
}

func shownUndeletion(u nameserver.Undeletion, err error) (api.Undeletion, error) {
	if err != nil {
		return api.Undeletion{}, err
	}
	shown := api.Undeletion{
		Topic: u.Deleted.Name, Deleted: time.UnixMilli(u.Deleted.Millis).UTC(), OrderConf: u.OrderConf,
		StaysDeleted: u.StaysDeleted, RecreatedOn: u.RecreatedOn, Static: u.Deleted.IsStatic,
		PredatesCopy: u.Deleted.PredatesCopy, MovesKeys: u.MovesKeys,
	}
	for _, step := range u.Steps {
		t := plannedTopic(step.Topic)
		b := api.UndeletedQueues{
			Broker: step.Master.Name, Type: t.Type, Order: t.Order, Read: t.Read, Write: t.Write, Perm: t.Perm,
			State: api.UndeleteState(step.State),
		}
		if step.Err != nil {
			b.Error = advice.AddOnCertificate(step.Err).Error()
		}
		shown.Brokers = append(shown.Brokers, b)
	}
	return shown, nil
}
