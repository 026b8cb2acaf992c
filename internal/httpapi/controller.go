package httpapi

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"namesrv/admin/api"
	"namesrv/fsm/masters"
	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

func (h *handler) replicaGroups(r *http.Request) (any, error) {
	if err := h.Peer.controllerOff(); err != nil {
		return nil, err
	}
	groups, err := h.Peer.Service.Controller.Groups(r.Context(), nil)
	if err != nil {
		return nil, err
	}
	list := make([]api.ReplicaGroup, len(groups))
	for i, g := range groups {
		list[i] = api.ReplicaGroup{Name: g.Name, Master: g.MasterID, MasterEpoch: g.MasterEpoch, SyncEpoch: g.SyncEpoch}
		for _, r := range slices.Concat(g.InSync, g.OutOfSync) {
			inSync := slices.Contains(g.InSync, r)
			list[i].Replicas = append(list[i].Replicas, api.Replica{ID: r.ID, Address: r.Addr, Alive: r.Alive, InSync: inSync})
		}
		if w := g.Wait; w != nil {
			list[i].Wait = &api.ElectionWait{Cause: string(w.Cause), Awaited: w.Awaited, Reason: w.Reason(), Remedy: w.Remedy,
				Command: shell.Command(w.Command, w.Args...)}
		}
		slices.SortFunc(list[i].Replicas, func(a, b api.Replica) int { return int(a.ID - b.ID) })
	}
	return list, nil
}

func (h *handler) electMaster(r *http.Request) (any, error) {
	ids, err := parseIDs(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	if err := h.Peer.controllerOff(); err != nil {
		return nil, err
	}
	elected, err := h.Peer.Service.Controller.Elect(r.Context(), r.PathValue("name"), ids[0])
	if err != nil {
		return nil, translateRefusal(err)
	}
	return api.Warning(elected.Warning), nil
}

func (h *handler) cleanMembers(r *http.Request) (any, error) {
	ids, err := parseIDs(r.URL.Query()["id"]...)
	if err != nil {
		return nil, err
	}
	if err := h.Peer.controllerOff(); err != nil {
		return nil, err
	}
	return nil, translateRefusal(h.Peer.Service.Controller.Clean(r.Context(), r.PathValue("name"), ids))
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

func (p *Peer) controllerOff() error {
	if p.Tables.State().Settings().EnableControllerInNamesrv {
		return nil
	}
	return &api.Error{Kind: api.KindRefused, Message: "the controller is turned off: to enable it, " +
		"run namesrv config set enableControllerInNamesrv=true"}
}

// translateRefusal converts errors of the controller, which elects the masters of brokers, to errors of the HTTP API.
func translateRefusal(err error) error {
	refusal, ok := errors.AsType[*masters.Refusal](err)
	if !ok {
		return err
	}
	kind := api.KindRefused
	if refusal.Code == protocol.BrokerNeedsRegistration {
		kind = api.KindNotFound
	}
	return &api.Error{Kind: kind, Message: refusal.Remark}
}
