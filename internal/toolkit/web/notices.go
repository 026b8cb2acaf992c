package web

import (
	"time"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/findings"
)

const (
	// staleCheckAge is the age from which a page says how old its peer states and problems are.
	staleCheckAge = 3 * time.Second
	// maxNoticePeers keeps the notices short, because they cover a part of the screen.
	maxNoticePeers = 3
)

// prepareFrame completes the data that layout.html shows around every page.
func (p *Pages) prepareFrame(v *pageRequest) {
	v.CanSignOut = p.Token != ""
	if v.Check == nil || v.Status.Removed { // a check from before the removal is obsolete
		v.Check = new(Diagnosis)
	}
	if isolated := v.Status.Alone; isolated != nil && !v.Status.Formed && !isolated.Cause.IsDisk() {
		v.Status.Alone = nil // a peer that waits to join has no leader to lose
	}
}

// noMemberPage replaces pages that would present a peer's empty or obsolete tables as those of the cluster.
func noMemberPage() *pageContent {
	return message("Not a member of a cluster",
		"This peer does not know the cluster's brokers, topics, clients, KV entries or changes. Use the web UI of a member.")
}

// isOutsideCluster reports whether a peer was removed or waits to join. One that its disk has isolated during the start
// can serve brokers from memory.
func isOutsideCluster(s api.Status) bool { return s.Removed || !s.Formed && s.Alone == nil }

// downPeers lists the other members that take no part in the cluster.
type downPeers struct {
	Names []string // the first ones
	More  int      // number of the others
	Total int
}

// DownPeers returns the other members that did not respond to the latest check, or have left Raft because of their disk.
func (v *pageRequest) DownPeers() (down downPeers) {
	for _, p := range v.Check.Peers {
		if p.Member.ID != v.Status.ID && isDown(p.Report) {
			down.Names = append(down.Names, p.Member.ID)
		}
	}
	down.Total = len(down.Names)
	down.Names = down.Names[:min(down.Total, maxNoticePeers)]
	down.More = down.Total - len(down.Names)
	return down
}

func isDown(p findings.Peer) bool { return !p.Responded || p.IsSuspended() }

// CheckAge returns the age of the peer states and problems, or "" if there are none.
func (v *pageRequest) CheckAge() string { return v.sinceText(v.Check.Input.Now) }

// IsCheckStale reports whether the peer states and problems may contradict the routes on the same page.
func (v *pageRequest) IsCheckStale() bool {
	return !v.Check.Input.Now.IsZero() && v.Now.Sub(v.Check.Input.Now) > staleCheckAge
}

// LeaderSilence returns the time since the leader's last message, or "" if that is unknown.
func (v *pageRequest) LeaderSilence() string {
	if v.Status.LastContact <= 0 {
		return ""
	}
	return formatDuration(time.Duration(v.Status.LastContact) * time.Millisecond)
}
