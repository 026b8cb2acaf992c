package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"namesrv/admin/api"

	"namesrv/internal/toolkit/diagnose/doctor"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/verdict"
	"namesrv/internal/toolkit/web"
)

func (h *handler) status(*http.Request) (any, error) {
	status := h.Peer.status()
	status.NotReady = h.Peer.notReady()
	status.Ready = len(status.NotReady) == 0
	return status, nil
}

// status describes this peer, even if the cluster has no leader. It leaves out Ready and NotReady.
func (p *Peer) status() api.Status {
	s, figures := p.Node.Status(), p.Service.Stats()
	counts := p.Tables.Overlay.State().Counts()
	isolated := doctor.DescribeIsolation(s.Isolation, p.Config, p.Tables)
	if isolated != nil && p.Node.SeemsRemoved() {
		isolated.Refuses = true
	}
	return api.Status{
		ID: s.ID, Member: s.Member, Cluster: s.UUID, State: strings.ToLower(s.State), Role: p.role(),
		Removed: s.IsRemoved, Peer: p.Config.PeerAdvertise.String(), Term: s.Term, Leader: s.Leader,
		AppliedIndex: s.Applied, CommitIndex: s.Commit, LastIndex: s.LastIndex, Voters: s.Voters, Formed: s.Formed,
		LastContact: s.LastContact.Milliseconds(), Snapshot: s.Snapshot, LogBytes: s.LogBytes,
		Topics: counts.Topics, Brokers: counts.Addresses, Sessions: figures.Sessions, Connections: p.Connections(),
		Unconfirmed: figures.Unconfirmed, FeatureLevel: s.FeatureLevel, KnownLevel: s.Knows, Linearizable: s.Linearizable,
		Version: p.Config.Version, Started: p.Started, Alone: isolated, Access: p.AccessState(),
	}
}

// role returns the role of this peer, or "" if it is not a member.
func (p *Peer) role() string {
	for _, m := range p.Node.KnownMembers() {
		if m.Member == p.Node.MemberID() && !p.Node.SeemsRemoved() {
			return m.Role()
		}
	}
	return ""
}

// verdict says whether the cluster works, like the first line of the web UI.
func (h *handler) verdict(r *http.Request) (any, error) {
	p := h.Peer
	var found []api.Finding
	if check := p.check(r.Context()); check != nil {
		found = findings.Reported(check.Findings)
	}
	deleted := verdict.QueriedDeletions(r.Context(), p.Tables.Overlay.State(), p)
	p.scanning.Lock()
	defer p.scanning.Unlock()
	status, state := p.status(), p.Tables.Overlay.State()
	said := verdict.Of(status, state, found)
	said.Deleted = deleted
	said.UserTopics = new(verdict.UserTopics(state))
	return said, nil
}

// findings returns the problems of the cluster, or only those that concern the broker or topic in the query.
func (h *handler) findings(r *http.Request) (any, error) {
	p, broker, topic := h.Peer, r.URL.Query().Get("broker"), r.URL.Query().Get("topic")
	found, err := p.Doctor.Check(r.Context())
	wantsAll := broker == "" && topic == ""
	switch check := p.Doctor.Latest(time.Hour); {
	case err != nil || check == nil || wantsAll:
		return findings.Reported(found), err
	case broker != "":
		return findings.OfBroker(found, broker), nil
	default:
		p.scanning.Lock()
		defer p.scanning.Unlock()
		return check.Input.OfTopic(found, topic, p.Tables.Overlay.State().LostBy(topic, "")), nil
	}
}

// maxCheckAge is how old the latest check for problems can be when somebody opens a web page. If it is older, the peer
// begins another check.
const maxCheckAge = 2 * time.Second

// check returns a recent result of the doctor, or nil if this peer is not a member yet.
func (p *Peer) check(ctx context.Context) *web.Diagnosis {
	if last := p.Doctor.Latest(maxCheckAge); last != nil && len(last.Peers) > 0 { // a bootstrap can end at any moment
		return last
	}
	_, _ = p.Doctor.Check(ctx) // fails if this peer is not a member yet; the pages say so
	return p.Doctor.Latest(maxCheckAge)
}
