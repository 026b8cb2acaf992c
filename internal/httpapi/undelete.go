package httpapi

import (
	"net/http"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/advice"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

func (h *handler) undeleteTopic(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	if options.Groups, err = namedGroups(r, false); err != nil {
		return nil, err
	}
	done, err := shownUndeletion(h.Peer.Service.UndeleteTopic(r.Context(), r.PathValue("topic"), options))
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
	view, err := h.Peer.Service.Read(r.Context(), store.Routes)
	if err != nil {
		return nil, err
	}
	return shownUndeletion(nameserver.PlanUndelete(view.State, r.PathValue("topic"), options))
}

func shownUndeletion(u nameserver.Undeletion, err error) (api.Undeletion, error) {
	if err != nil {
		return api.Undeletion{}, err
	}
	shown := api.Undeletion{
		Topic: u.Deleted.Name, Deleted: time.UnixMilli(u.Deleted.Millis).UTC(), OrderConf: u.OrderConf,
		StaysDeleted: u.StaysDeleted, RecreatedOn: u.RecreatedOn, Static: u.Deleted.IsStatic,
		PredatesCopy: u.Deleted.PredatesCopy, MovesKeys: u.MovesKeys,
		Step: u.Step, ConsumerProtection: shownProtection(u.Protection),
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
