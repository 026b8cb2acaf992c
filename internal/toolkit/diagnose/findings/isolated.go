package findings

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/membership"
)

// IsSuspended reports whether the peer runs, but has left Raft until its disk works again.
func (p Peer) IsSuspended() bool { return p.Isolation != nil && p.Isolation.Cause.IsDisk() }

// isolatedSince returns when a peer became isolated, by the clock of the input. Peer.Isolation must not be nil.
func (p *Peer) isolatedSince() time.Time {
	if p.Clock.Abs() <= MaxClockDifference { // Clock is an estimate, and would give another time in each snapshot
		return p.Isolation.Since
	}
	return p.Isolation.Since.Add(-p.Clock)
}

// isReportedIsolated reports whether a peer gets the finding "alone". An ordinary election is over before a peer is isolated.
// If the whole cluster has no leader, other findings say so. The finding then appears only if it has brokers to name.
func (in *Input) isReportedIsolated(p *Peer) bool {
	return p.Isolation != nil && !(p.reachesNoLeader() && in.hasNoLeader() && len(p.Isolation.Differing) == 0)
}

// isolatedPeers finds peers that run, but cannot get current tables.
func isolatedPeers(in *Input) (found []Finding) {
	for _, p := range in.respondingPeers() {
		if !in.isReportedIsolated(p) {
			continue
		}
		f := Finding{
			Title:   fmt.Sprintf("Peer %s is isolated because %s", p.ID, p.Isolation.Cause.Clause()),
			Since:   p.isolatedSince(),
			Affects: p.Isolation.Effect(),
			About:   append(about(kindPeer, p.ID), about(kindBroker, p.Isolation.Differing...)...),
			Fix:     in.isolationFix(p),
			Cause:   p.Isolation.Cause,
		}
		if p.reachesNoLeader() {
			f.Follows = in.causeOfAbsence(p)
		}
		if p.IsSuspended() {
			f.Title += ": " + p.DataDir
			f.Affects += in.suspensionSentence(p)
		}
		f.Affects = strings.TrimSpace(f.Affects + " " + p.Isolation.Differences())
		found = append(found, f)
	}
	return found
}

// suspensionSentence says what the failed disk of a peer means for the other peers. It is empty or begins with a space.
func (in *Input) suspensionSentence(p *Peer) string {
	voters, up := in.countVoters()
	switch {
	case p.Learner || len(in.Peers) == 1:
		return ""
	case up <= voters/2:
		return " Too few voters are left for a quorum, so writes are unavailable on all peers."
	}
	return " " + survivorSentence(voters, up)
}

// isolationFix returns the steps that end the cause for which a peer is isolated.
func (in *Input) isolationFix(p *Peer) string {
	var step string
	switch p.Isolation.Cause {
	case api.CauseNoLeader:
		step = byHand("check the network between %s (%s) and the other peers, in both directions", p.ID, p.Address)
		if in.addressProblem(p) != "" {
			return addressStep(p.ID)
		}
		if in.isUntrusted(p) {
			return authenticationStep(p.ID)
		}
		if in.hasLostMajority() {
			step = byHand("bring back a majority of the voters. Do not restart %s: it would lose the registrations that it has accepted while isolated", p.ID)
		}
	case api.CauseBehind:
		step = byHand("check the disk (%s), CPU and network of %s", p.DataDir, p.ID)
	case api.CauseDiskFull:
		step = byHand("free some space on %s, in the file system that holds %s. "+
			"Do not delete anything in that directory", p.ID, p.DataDir)
	case api.CauseDiskReadOnly:
		step = byHand("make the file system that holds %s on %s writable again. If it needs fsck, stop the peer first",
			p.DataDir, p.ID)
	case api.CauseDiskHangs:
		step = byHand("repair the disk that holds %s on %s; for a network volume, also check its connection", p.DataDir, p.ID)
	default:
		step = byHand("check the peer and kernel logs on %s, and repair the disk that holds %s. If it needs fsck, "+
			"stop the peer first", p.ID, p.DataDir)
	}
	if !p.IsSuspended() && !in.hasLostMajority() && p.WriteTime >= membership.SlowWrite { // it also learns late of a new leader
		step = byHand("a write to the disk of %s takes %v: reduce the I/O load on the "+
			"disk that holds %s", p.ID, p.WriteTime.Round(10*time.Millisecond), p.DataDir)
	}
	steps := []string{step, byHand("the peer then rejoins automatically, without a restart")}
	if p.Isolation.Detail != "" {
		steps = append(steps, byHand("the peer reports: %s", p.Isolation.Detail))
	}
	return strings.Join(steps, "\n")
}

// markWaiting adds a first step to a fix whose commands need a leader, if the input comes from a peer that is isolated.
func (in *Input) markWaiting(f Finding) Finding {
	if in.IsIsolated && needsLeader.MatchString(f.Fix) {
		f.Fix = byHand("this peer is isolated, so the namesrv commands below fail here until it rejoins the cluster") + "\n" + f.Fix
	}
	return f
}

// needsLeader matches the commands in fixes that change brokers, topics, KV entries or views, or remove a member.
var needsLeader = regexp.MustCompile(`(?m)(^|: )namesrv (broker|topic|kv|view|cluster remove) `)
