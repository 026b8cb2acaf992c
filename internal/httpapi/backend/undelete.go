package backend

import (
	"context"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/diagnose/advice"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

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
		StaysDeleted: u.StaysDeleted, RecreatedOn: append([]string{}, u.RecreatedOn...), Static: u.Deleted.IsStatic,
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
