package httpapi

import (
	"net/http"
	"strconv"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/advice"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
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
	if options.Groups, err = namedGroups(r, true); err != nil {
		return nil, err
	}
	done, err := h.Peer.Service.RestoreTopics(r.Context(), r.PathValue("name"), options)
	shown := api.RestoredTopics{Created: done.Created, Left: done.Left, Step: done.Step}
	if done.Step != "" {
		return shown, err
	}
	shown.RestoreReport = &api.RestoreReport{ConsumerProtection: shownProtection(done.Protection)}
	for _, r := range done.Refused {
		shown.Refused = append(shown.Refused, api.RefusedWrite{Kind: r.Kind, Name: r.Name, Reason: r.Reason.Error()})
	}
	return shown, advice.AddOnCertificate(err)
}

func namedGroups(r *http.Request, withTopic bool) ([]string, error) {
	options := api.RestoreTopicsOptions{Groups: strings.Join(r.URL.Query()["group"], ",")}
	if err := options.CheckGroups(withTopic); err != nil {
		return nil, failure(api.KindBadRequest, "%v", err)
	}
	return options.GroupNames(), nil
}

func shownProtection(p nameserver.Protection) api.ConsumerProtection {
	return api.ConsumerProtection{PositionedGroups: p.Groups, Warnings: p.Warnings}
}

func (h *handler) restorePlan(r *http.Request) (any, error) {
	options, err := parseRestoreOptions(r.URL.Query().Get)
	if err != nil {
		return nil, err
	}
	view, err := h.Peer.Service.Read(r.Context(), store.Stored)
	if err != nil {
		return nil, err
	}
	plan, err := nameserver.PlanRestore(view.State, r.PathValue("name"), options)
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

func parseRestoreOptions(param func(name string) string) (nameserver.RestoreOptions, error) {
	perm, _ := strconv.Atoi(param("perm"))
	options := nameserver.RestoreOptions{Perm: int32(perm), Type: protocol.ParseMessageType(param("type"))}
	switch {
	case param("perm") != "" && !api.IsPermission(perm):
		return options, failure(api.KindBadRequest, "perm must be 2, 4 or 6")
	case param("type") != "" && !options.Type.IsSet():
		return options, failure(api.KindBadRequest, "type must be a message type, such as NORMAL or FIFO")
	}
	return options, nil
}
