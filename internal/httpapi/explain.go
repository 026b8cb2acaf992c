package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/internal/toolkit/diagnose/explain"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/toolkit/diagnose/verdict"
	"namesrv/internal/toolkit/web"
)

// clientsTimeout limits the wait for a list of clients, because a peer that hangs must not hold up an explanation.
const clientsTimeout = time.Second

// checkNow returns a new result of the doctor. It is empty if this peer cannot check the cluster, because its routes
// and history still explain a lot.
func (p *Peer) checkNow(ctx context.Context) *web.Diagnosis {
	if _, err := p.Doctor.Check(ctx); err != nil {
		return new(web.Diagnosis)
	}
	return p.Doctor.Latest(time.Hour)
}

// startDiagnosis returns a diagnosis with the findings and the last changes of a topic or broker group.
func (p *Peer) startDiagnosis(found []api.Finding, filter api.EventFilter) api.Diagnosis {
	filter.Limit, filter.Unstored = explain.MaxEvents, true
	changes := p.events(filter)
	return api.Diagnosis{Findings: found, Events: changes.Events, MoreEvents: changes.More}
}

func (h *handler) explainTopic(r *http.Request) (any, error) {
	ctx, p, topic := r.Context(), h.Peer, r.PathValue("topic")
	check := p.checkNow(ctx)
	_, isServed, err := p.Service.LookUp(ctx, store.Routes, func(v store.ReadResult) (struct{}, bool) {
		return struct{}{}, v.State.Topic(topic) != nil
	})
	if err != nil {
		return nil, err
	}
	state := p.Tables.Overlay.State()
	p.scanning.Lock()
	found := check.Input.OfTopic(check.Findings, topic, state.LostBy(topic, ""))
	p.scanning.Unlock()
	d := p.startDiagnosis(found, api.EventFilter{Topic: topic})
	facts := explain.FactsOf(state, check.Input.ClientAddresses(), d.Findings, d.Events)
	if t := state.Topic(topic); t != nil {
		d.Type, d.Ordered = verdict.TypeOf(t), verdict.IsOrdered(state, t)
	} else if facts.HasStoredRoute = isServed; !isServed {
		d.Similar, d.Clients = p.closestTopic(state, topic), p.latestClients(ctx, topic)
		facts.IsQueriedByProxy = func() bool { return p.hasExitedProxy(ctx, d.Clients) }
	}
	e, summary := explain.Topic(fleet.Of(state), topic, facts)
	d.Explanation, d.Sending, d.Reading = api.Explanation(e), usabilityOf(summary.Send), usabilityOf(summary.Read)
	return d, nil
}

func (h *handler) explainBroker(r *http.Request) (any, error) {
	p, name := h.Peer, r.PathValue("name")
	check := p.checkNow(r.Context())
	if _, err := p.Service.Read(r.Context(), store.Routes); err != nil {
		return nil, err
	}
	d := p.startDiagnosis(findings.OfBroker(check.Findings, name), api.EventFilter{Broker: name})
	p.scanning.Lock()
	defer p.scanning.Unlock()
	state := p.Tables.Overlay.State()
	roster := fleet.RosterOf(state, p.Tables.State(), check.Input.Heartbeats)
	g, use := explain.GroupOf(name, roster.Group(name), state.CountTopics()[name], &check.Input), fleet.Of(state).Usage(name)
	facts := explain.FactsOf(state, check.Input.ClientAddresses(), d.Findings, d.Events)
	d.Explanation, d.State, d.Members = api.Explanation(explain.Broker(g, use, facts)), g.State(), g.Members()
	d.Sending, d.Reading = usabilityOf(use.Send), usabilityOf(use.Read)
	isNameRight := g.Model != nil || slices.ContainsFunc(d.Findings, func(f api.Finding) bool { return f.Blocks })
	if !isNameRight {
		var names []string
		for _, other := range roster {
			names = append(names, other.Name)
		}
		d.Similar = settings.Closest(name, names)
	}
	return d, nil
}

func usabilityOf(a fleet.Access) *api.Usability {
	return &api.Usability{Works: a.Extent.String(), Intended: a.IsIntended}
}

func (p *Peer) closestTopic(state *fsm.State, topic string) string {
	p.scanning.Lock()
	defer p.scanning.Unlock()
	var names []string
	for t := range state.Topics() {
		names = append(names, t.Name)
	}
	return settings.Closest(topic, names)
}

// latestClients returns the clients that have queried a topic, the latest first.
func (p *Peer) latestClients(ctx context.Context, topic string) []api.RouteClient {
	ctx, cancel := context.WithTimeout(ctx, clientsTimeout)
	defer cancel()
	list, _ := p.Clients(ctx, topic) // the explanation is useful without them
	slices.SortStableFunc(list.Clients, func(a, b api.RouteClient) int {
		return cmp.Compare(a.LastRequestMS, b.LastRequestMS)
	})
	return list.Clients
}

// hasExitedProxy reports whether one of some clients is a RocketMQ proxy that has exited.
func (p *Peer) hasExitedProxy(ctx context.Context, clients []api.RouteClient) bool {
	if len(clients) == 0 {
		return false
	}
	return slices.ContainsFunc(p.latestClients(ctx, explain.ProxyTopic), func(proxy api.RouteClient) bool {
		isAmongClients := slices.ContainsFunc(clients, func(c api.RouteClient) bool { return c.Address == proxy.Address })
		return isAmongClients && !proxy.Connected // a running proxy also queries the topics of its own clients
	})
}
