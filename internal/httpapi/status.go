package httpapi

import (
	"net/http"
	"strings"

	"namesrv/admin/api"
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
	isolated := p.Tables.DescribeIsolation(s.Isolation, p.Config.WithoutLeader)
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
