package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/views"
	"namesrv/internal/access"
	"namesrv/internal/diagnose/doctor"
	"namesrv/internal/nameserver"
	"namesrv/internal/util/clientwait"
)

// accessService implements Access.
type accessService struct{ peer *Peer }

func (v accessService) Overview(ctx context.Context) (api.AccessOverview, error) {
	if err := v.peer.Service.Update(ctx); err != nil {
		return api.AccessOverview{}, err
	}
	state := v.peer.Tables.State()
	o := api.AccessOverview{Policy: state.AccessPolicy(), Views: access.FormatViews(state.Views())}
	for g := range state.BrokerGroups() {
		for l := range state.RegisteredBrokersOf(g) {
			o.Brokers = append(o.Brokers, api.AccessBroker{Name: g.Name, Address: l.Addr})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, doctor.CheckTimeout)
	defer cancel()
	reports := nameserver.QueryAccess(ctx, v.peer.Node)
	for _, m := range v.peer.Node.KnownMembers() {
		var p api.AccessPeer
		if json.Unmarshal(reports[m.Member], &p) != nil {
			p = api.AccessPeer{}
		}
		p.ID = m.ID
		o.Peers = append(o.Peers, p.WithEmptyLists())
	}
	return o, nil
}

func (v accessService) Apply(ctx context.Context, text string, force bool) (warnings []string, err error) {
	file, err := access.ParseFile(text)
	if err != nil {
		return nil, &api.Error{Kind: api.KindBadRequest, Message: err.Error()}
	}
	state, err := v.peer.Service.UpToDate(ctx)
	if err != nil {
		return nil, err
	}
	if file.Policy != nil {
		if warnings, err = v.review(ctx, file.Policy, force); err != nil {
			return nil, err
		}
	}
	if file.HasViews { // first, because the views can still be refused
		warnings = append(warnings, removedEntries(state.Views(), file.Views)...)
		err = v.peer.Service.ReplaceViews(ctx, file.Views)
		if !file.Views.Equal(state.Views()) {
			ctx = clientwait.Always(ctx) // the file must not stay half applied
		}
	}
	if err != nil || file.Policy == nil {
		return warnings, err
	}
	err = v.peer.Service.SetPolicy(ctx, file.Text, file.Policy.Summary())
	if file.HasViews && !file.Views.Equal(state.Views()) {
		err = afterViews(err)
	}
	return warnings, err
}

// afterViews converts the error of a change of the rules that follows a change of the views. Kinds such as no_leader
// promise that nothing was changed. Only the kind timeout tells callers to check the state and try again.
func afterViews(err error) error {
	if err == nil {
		return nil
	}
	return &api.Error{Kind: api.KindTimeout, Message: fmt.Sprintf(
		"the views were replaced, but the update to the access rules was not confirmed: %v", err)}
}

// removedEntries names the entries that a file removes, because they may have been set with "namesrv view set".
func removedEntries(before, after *views.Set) (lines []string) {
	for _, e := range before.Entries() {
		if after.Value(e.View, e.Key) == "" {
			lines = append(lines, fmt.Sprintf("removed %s → %s from the view %s", e.Key, e.Value, e.View))
		}
	}
	return lines
}

// review returns an error if a policy must not be applied, and otherwise what the operator should know about it.
func (v accessService) review(ctx context.Context, policy *access.Policy, force bool) (warnings []string, err error) {
	o, err := v.Overview(ctx)
	if err != nil {
		return nil, err
	}
	verdict := access.Review(policy, o)
	if len(verdict.Obstacles) > 0 && !force {
		return nil, &api.Error{Kind: api.KindRefused, Message: obstacleText(verdict.Obstacles)}
	}
	return append(verdict.Obstacles, verdict.Warnings...), nil
}

func obstacleText(obstacles []string) string {
	const most = 3
	text := strings.Join(obstacles[:min(len(obstacles), most)], "; ")
	if more := len(obstacles) - most; more > 0 {
		text += fmt.Sprintf("; run \"namesrv access test\" to see %d more", more)
	}
	return text + "; nothing was changed (--force applies it anyway)"
}

func (v accessService) Off(ctx context.Context) error {
	state, err := v.peer.Service.UpToDate(ctx)
	if err != nil || state.AccessPolicy() == "" {
		return err
	}
	return v.peer.Service.SetPolicy(ctx, "", new(access.Policy).Summary())
}
