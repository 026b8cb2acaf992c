package httpapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/diagnose/doctor"
	"namesrv/internal/diagnose/findings"
	"namesrv/internal/diagnose/verdict"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/wait"
)

// clusterService gives the HTTP API access to the cluster, as an implementation of Cluster. It inherits some methods
// from the embedded cluster.Node.
type clusterService struct {
	clients verdict.ClientLister
	*cluster.Node
	peer *Peer

	// scanning lets one call at a time visit all topics. Dozens of them would keep Raft's heartbeats from a single CPU.
	scanning sync.Mutex
}

func (v *clusterService) Status(context.Context) (api.Status, error) {
	s, figures := v.peer.Node.Status(), v.peer.Service.Stats()
	counts := v.peer.Tables.Overlay.State().Counts()
	isolated := doctor.DescribeIsolation(s.Isolation, v.peer.Config, v.peer.Tables)
	if isolated != nil && v.SeemsRemoved() {
		isolated.Refuses = true
	}
	return api.Status{ID: s.ID, Member: s.Member, Cluster: s.UUID, State: strings.ToLower(s.State), Role: v.role(), Term: s.Term, Leader: s.Leader,
		AppliedIndex: s.Applied, CommitIndex: s.Commit, LastIndex: s.LastIndex, Voters: s.Voters, FeatureLevel: s.FeatureLevel, KnownLevel: s.Knows, Linearizable: s.Linearizable,
		Formed: s.Formed, LastContact: s.LastContact.Milliseconds(), Snapshot: s.Snapshot, LogBytes: s.LogBytes,
		Topics: counts.Topics, Brokers: counts.Addresses, Sessions: figures.Sessions, Unconfirmed: figures.Unconfirmed, Connections: v.peer.Connections(),
		Removed: s.IsRemoved, Peer: v.peer.Config.PeerAdvertise.String(),
		Alone: isolated, Access: v.peer.AccessState(), Version: v.peer.Config.Version, Started: v.peer.Started}, nil
}

// role returns the role of this peer, or "" if it is not a member.
func (v *clusterService) role() string {
	for _, m := range v.peer.Node.KnownMembers() {
		if m.Member == v.peer.Node.MemberID() && !v.SeemsRemoved() {
			return m.Role()
		}
	}
	return ""
}

func (v *clusterService) Verdict(ctx context.Context) (api.Verdict, error) {
	var found []api.Finding
	if check := v.Check(ctx); check != nil {
		found = findings.Reported(check.Findings)
	}
	deleted := verdict.QueriedDeletions(ctx, v.peer.Tables.Overlay.State(), v.clients)
	v.scanning.Lock()
	defer v.scanning.Unlock()
	status, err := v.Status(ctx)
	state := v.peer.Tables.Overlay.State()
	said := verdict.Of(status, state, found)
	said.Deleted = deleted
	said.UserTopics = new(verdict.UserTopics(state))
	return said, err
}

func (v *clusterService) Findings(ctx context.Context, subject api.Object) ([]api.Finding, error) {
	found, err := v.peer.Doctor.Check(ctx)
	switch check := v.peer.Doctor.Latest(time.Hour); {
	case err != nil || subject.Name == "" || check == nil:
		return findings.Reported(found), err
	case subject.Kind == "broker":
		return findings.OfBroker(found, subject.Name), nil
	default:
		v.scanning.Lock()
		defer v.scanning.Unlock()
		return verdict.FindingsOfTopic(v.peer.Tables.Overlay.State(), &check.Input, found, subject.Name), nil
	}
}

// ExpiredPeers implements CertificateChecker.
func (v *clusterService) ExpiredPeers(ctx context.Context) []string {
	return v.peer.Doctor.ExpiredPeers(ctx)
}

func (v *clusterService) NotReady() []string {
	if reasons := v.peer.Node.NotReady(); len(reasons) > 0 {
		return reasons
	}
	if !v.peer.Listening() { // check the client port last, because it can close while NotReady runs, which can take a second
		return []string{"the client port is closed"}
	}
	return nil
}

// leaderSearchLimit is how long IsReadyWhileIsolated waits for other members. Readiness probes usually give up after two seconds.
const leaderSearchLimit = time.Second

// IsReadyWhileIsolated requires that this peer has been current, so that a rolling update stops at a peer that a wrong setting
// keeps from reaching the others.
func (v *clusterService) IsReadyWhileIsolated(ctx context.Context) bool {
	node := v.peer.Node
	if !node.IsIsolated() || !node.HasBeenUpToDate() || v.peer.Config.WithoutLeader == store.ServeNothing {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, leaderSearchLimit)
	defer cancel()
	return !nameserver.LeaderResponds(ctx, node) && v.peer.Listening()
}

func (v *clusterService) ClientAddresses() (addresses []string) {
	for _, m := range v.peer.listedMembers() {
		addresses = append(addresses, m.Client)
	}
	return addresses
}

// listedMembers returns the members for the list of name servers: the voters, or only this peer if it is a replica.
// Clients choose any address of the list, so a voter or another replica in it would send them to another region.
func (p *Peer) listedMembers() (listed []api.Member) {
	if p.Node.SeemsRemoved() {
		return nil // the stored members are obsolete
	}
	for _, m := range p.Node.KnownMembers() {
		if m.Replica && m.Member == p.Node.MemberID() && m.Client != "" {
			return []api.Member{m}
		}
		if m.Voter && m.Client != "" { // the client address of a new voter can still be unknown
			listed = append(listed, m)
		}
	}
	return listed
}

func (v *clusterService) ServesLastKnownState() bool {
	return v.peer.Node.IsIsolated() && v.peer.Node.HasLastKnownState()
}

func (v *clusterService) Join(ctx context.Context, req api.JoinRequest) (api.Change, error) {
	if v.peer.Config.IsTemporary() { // a restart would cost the cluster its quorum
		const text = "this server keeps its data in a temporary directory, so it cannot be part of a cluster: " +
			"restart it with a writable --data-dir"
		return api.Change{}, &cluster.Error{Kind: cluster.ErrRefused, Text: text}
	}
	done, err := v.peer.Node.Join(ctx, req)
	if err == nil && done.Outcome == api.OutcomeAdded {
		change := "joined the cluster"
		if done.Replica {
			change += " as a replica"
		}
		v.peer.Service.RecordMember(ctx, done.ID, change)
	}
	return done, err
}

func (v *clusterService) Promote(ctx context.Context, id string) (api.Change, error) {
	done, err := v.peer.Node.Promote(ctx, id)
	if err == nil && done.Outcome == api.OutcomePromoted {
		v.peer.Service.RecordMember(ctx, done.ID, "became a voter")
	}
	return done, err
}

func (v *clusterService) Demote(ctx context.Context, id string) (api.Change, error) {
	done, err := v.peer.Node.Demote(ctx, id)
	if err == nil && done.Outcome == api.OutcomeDemoted {
		v.peer.Service.RecordMember(ctx, done.ID, "became a replica")
	}
	return done, err
}

// Remove removes a peer from the cluster and waits until that peer has stopped. Until then, no other peer should be
// removed, because the first one may need answers from a majority of the remaining members to learn of its removal.
func (v *clusterService) Remove(ctx context.Context, id string, force bool) (api.Change, error) {
	if self := v.peer.Node.MemberID(); id == self || id == cluster.NodeID(self) {
		v.peer.Service.RecordMember(ctx, cluster.NodeID(self), doctor.ToldToLeave) // after its removal, this peer cannot write to the log
	}
	members, _ := v.peer.Node.Members(ctx) // ignore the error: if the members are unknown, Remove does not wait until the removed peer has stopped
	done, err := v.peer.Node.Remove(ctx, id, force)
	if err != nil || done.Member == v.peer.Node.MemberID() {
		return done, err
	}
	if done.Outcome == api.OutcomeRemoved {
		v.peer.Service.RecordMember(ctx, done.ID, doctor.WasRemoved)
	}
	at := slices.IndexFunc(members, func(m api.Member) bool { return m.Member == done.Member })
	if at >= 0 && !v.awaitStop(ctx, members[at]) {
		done.Warnings = append(done.Warnings, fmt.Sprintf("%s was removed but is still running: stop it.", done.ID))
	}
	return done, nil
}

const (
	stopLimit      = 10 * time.Second // how long Remove waits for a removed member, which usually stops in three seconds
	stopProbeLimit = 2 * time.Second  // after which a silent address counts as stopped
)

// awaitStop waits until a removed member no longer responds at its peer address, and returns false if this takes too
// long. An open port proves nothing: another container may have the address, or the peer may have a new member ID.
func (v *clusterService) awaitStop(ctx context.Context, m api.Member) bool {
	isRunning := func() bool {
		// A canceled probe would look like a stopped member.
		probe, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopProbeLimit)
		defer cancel()
		return v.peer.Node.RunsAt(probe, m.Member, m.Peer)
	}
	waiting, cancel := context.WithTimeout(ctx, stopLimit)
	defer cancel()
	for isRunning() {
		if !wait.Sleep(waiting, 200*time.Millisecond) {
			return false
		}
	}
	return true
}
