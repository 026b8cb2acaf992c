package httpapi

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/diagnose/keymoves"
	"namesrv/internal/diagnose/verdict"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

func (v *tablesService) TopicTypes(ctx context.Context, only string) ([]api.TopicType, error) {
	view, err := v.Service.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	var list []api.TopicType
	add := func(t *fsm.Topic) {
		list = append(list, api.TopicType{Name: t.Name, Type: verdict.TypeOf(t), Ordered: verdict.IsOrdered(view.State, t)})
	}
	if only == "" {
		for t := range view.Topics() {
			add(t)
		}
	} else if t := view.State.Topic(only); t != nil {
		add(t)
	}
	return list, nil
}

func (v *tablesService) SystemTopics(ctx context.Context) ([]string, error) {
	view, err := v.Service.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	return view.State.SystemTopics().Names(), nil
}

func (v *tablesService) StoppedBrokers(ctx context.Context) ([]api.StoppedBroker, error) {
	view, err := v.Service.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	state, system := view.State, view.State.SystemTopics()
	clusters := make(map[string]string) // by broker
	for _, name := range state.DroppedLists() {
		clusters[name] = ""
	}
	for _, death := range state.Died() { // its list of topics can have been trimmed
		clusters[death.Broker] = death.BrokerCluster
	}
	for _, name := range state.StoppedGroups() {
		if len(system.LostByUsers(name)) > 0 {
			clusters[name] = state.StoppedIn(name)
		}
	}
	var stopped []api.StoppedBroker
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		stopped = append(stopped, api.StoppedBroker{Name: name, Cluster: clusters[name]})
	}
	return stopped, nil
}

func (v *tablesService) KeyMoves(ctx context.Context, op api.Operation) (api.KeyMoves, error) {
	view, err := v.Service.Read(ctx, store.Routes)
	if err != nil {
		return api.KeyMoves{}, err
	}
	return keymoves.Of(view.State, op)
}

func restoreOptions(o api.RestoreTopicsOptions) nameserver.RestoreOptions {
	return nameserver.RestoreOptions{Perm: int32(o.Perm), Type: protocol.ParseMessageType(o.Type)}
}

func (v *tablesService) RestorePlan(ctx context.Context, broker string,
	options api.RestoreTopicsOptions) (api.RestorePlan, error) {
	view, err := v.Service.Read(ctx, store.Stored)
	if err != nil {
		return api.RestorePlan{}, err
	}
	plan, err := nameserver.PlanRestore(view.State, broker, restoreOptions(options))
	shown := api.RestorePlan{Static: plan.Static, UnknownType: plan.UnknownType}
	for _, t := range plan.Topics {
		shown.Topics = append(shown.Topics, plannedTopic(t))
	}
	return shown, err
}

func plannedTopic(t fsm.LostTopic) api.PlannedTopic {
	order := api.Unknown
	if t.Traits.Order != protocol.OrderUnknown {
		order = strconv.FormatBool(t.Traits.Order == protocol.Ordered)
	}
	return api.PlannedTopic{Name: t.Name, Type: t.Traits.Type.String(), Order: order,
		Read: t.Declared.Read, Write: t.Declared.Write, Perm: t.Declared.Perm}
}
