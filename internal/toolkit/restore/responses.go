package restore

import (
	"strconv"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/advice"
	"namesrv/remoting/protocol"
)

// Response returns the restoration as the HTTP API shows it.
func (r Restoration) Response() api.RestoredTopics {
	shown := api.RestoredTopics{Created: r.Created, Left: r.Left, Step: r.Step}
	if r.Step != "" {
		return shown
	}
	shown.RestoreReport = &api.RestoreReport{ConsumerProtection: r.Protection.response()}
	for _, w := range r.Refused {
		shown.Refused = append(shown.Refused, api.RefusedWrite{Kind: w.Kind, Name: w.Name, Reason: w.Reason.Error()})
	}
	return shown
}

// Response returns the plan as the HTTP API shows it.
func (p Plan) Response() api.RestorePlan {
	shown := api.RestorePlan{Static: p.Static, UnknownType: p.UnknownType}
	for _, t := range p.Topics {
		shown.Topics = append(shown.Topics, plannedTopic(t))
	}
	return shown
}

// Response returns the undeletion as the HTTP API shows it.
func (u Undeletion) Response() api.Undeletion {
	shown := api.Undeletion{
		Topic: u.Deleted.Name, Deleted: time.UnixMilli(u.Deleted.Millis).UTC(), OrderConf: u.OrderConf,
		StaysDeleted: u.StaysDeleted, RecreatedOn: u.RecreatedOn, Static: u.Deleted.IsStatic,
		PredatesCopy: u.Deleted.PredatesCopy, MovesKeys: u.MovesKeys,
		Step: u.Step, ConsumerProtection: u.Protection.response(),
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
	return shown
}

func (p *Protection) response() api.ConsumerProtection {
	return api.ConsumerProtection{PositionedGroups: p.Groups, Warnings: p.Warnings}
}

func plannedTopic(t fsm.LostTopic) api.PlannedTopic {
	order := api.Unknown
	if t.Traits.Order != protocol.OrderUnknown {
		order = strconv.FormatBool(t.Traits.Order == protocol.Ordered)
	}
	return api.PlannedTopic{Name: t.Name, Type: t.Traits.Type.String(), Order: order,
		Read: t.Declared.Read, Write: t.Declared.Write, Perm: t.Declared.Perm}
}
