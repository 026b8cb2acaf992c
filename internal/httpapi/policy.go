package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/views"
	"namesrv/internal/access"
	"namesrv/internal/nameserver"
	"namesrv/internal/util/clientwait"
)

// accessOverview returns the policy, and the callers that all peers have seen.
func (p *Peer) accessOverview(ctx context.Context) (api.AccessOverview, error) {
	if err := p.Service.Update(ctx); err != nil {
		return api.AccessOverview{}, err
	}
	state := p.Tables.State()
	o := api.AccessOverview{Policy: state.AccessPolicy(), Views: access.FormatViews(state.Views())}
	for g := range state.BrokerGroups() {
		for l := range state.RegisteredBrokersOf(g) {
			o.Brokers = append(o.Brokers, api.AccessBroker{Name: g.Name, Address: l.Addr})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, nameserver.ReportTimeout)
	defer cancel()
	reports := nameserver.QueryAccess(ctx, p.Node)
	for _, m := range p.Node.KnownMembers() {
		var report api.AccessPeer
		if json.Unmarshal(reports[m.Member], &report) != nil {
			report = api.AccessPeer{}
		}
		report.ID = m.ID
		o.Peers = append(o.Peers, report.WithEmptyLists())
	}
	return o, nil
}

func (h *handler) applyPolicy(r *http.Request) (any, error) {
	var body api.PolicyBody
	if err := decode(r, &body); err != nil {
		return nil, err
	}
	warnings, err := h.Peer.applyPolicy(r.Context(), body.Policy, body.Force)
	return api.AppliedPolicy{Warnings: warnings}, err
}

// applyPolicy replaces the rules and the views, as far as the text of a policy file has them. Without force, it refuses
// a policy that has obstacles, see access.Review.
func (p *Peer) applyPolicy(ctx context.Context, text string, force bool) (warnings []string, err error) {
	file, err := access.ParseFile(text)
	if err != nil {
		return nil, &api.Error{Kind: api.KindBadRequest, Message: err.Error()}
	}
	state, err := p.Service.UpToDate(ctx)
	if err != nil {
		return nil, err
	}
	if file.Policy != nil {
		if warnings, err = p.review(ctx, file.Policy, force); err != nil {
			return nil, err
		}
	}
	if file.HasViews { // first, because the views can still be refused
		warnings = append(warnings, removedEntries(state.Views(), file.Views)...)
		err = p.Service.ReplaceViews(ctx, file.Views)
		if !file.Views.Equal(state.Views()) {
			ctx = clientwait.Always(ctx) // the file must not stay half applied
		}
	}
	if err != nil || file.Policy == nil {
		return warnings, err
	}
	err = p.Service.SetPolicy(ctx, file.Text, file.Policy.Summary())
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
func (p *Peer) review(ctx context.Context, policy *access.Policy, force bool) (warnings []string, err error) {
	o, err := p.accessOverview(ctx)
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

func (h *handler) removePolicy(r *http.Request) (any, error) {
	state, err := h.Peer.Service.UpToDate(r.Context())
	if err != nil || state.AccessPolicy() == "" {
		return nil, err
	}
	return nil, h.Peer.Service.SetPolicy(r.Context(), "", new(access.Policy).Summary())
}
