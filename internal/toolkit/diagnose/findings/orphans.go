package findings

import (
	"fmt"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/shell"
)

// probesFailAfter is the age at which a successful probe shows that the next two, 10 s apart, have failed.
const probesFailAfter = 25 * time.Second

// stuckAfter is longer than any registration interval.
const stuckAfter = 75 * time.Second

// What happens to the routes of an orphaned broker.
const (
	probesFail  = "The brokers have stopped responding to probes, so their routes will be removed within a minute."
	neverProbed = "The brokers have not responded to any probe yet. If they stay silent, their routes expire, " +
		"by default after 2 to 3 minutes."
	keptByProbes = "The existing routes are kept as long as the brokers keep responding to probes."
	unverified   = "Without a leader, the brokers are not probed, so their routes may be stale."
)

// orphanedBrokers finds brokers that register with no reachable peer while a member is down. Brokers whose routes
// have the same outlook share a finding.
func orphanedBrokers(in *Input) (found []Finding) {
	if len(in.downPeers()) == 0 {
		return nil
	}
	orphans := make(map[string][]BrokerRef)
	for _, g := range in.Groups {
		for _, b := range g.Brokers {
			if len(b.Peers) == 0 || b.isStuck(in.Now) {
				outlook := in.outlookOf(b)
				orphans[outlook] = append(orphans[outlook], BrokerRef{g.Cluster, g.Name, b.ID, b.Address})
			}
		}
	}
	for _, outlook := range []string{probesFail, neverProbed, keptByProbes, unverified} {
		if brokers := orphans[outlook]; len(brokers) > 0 {
			found = append(found, in.orphanFinding(brokers, outlook))
		}
	}
	return found
}

// isStuck reports whether probes keep a broker that is still connected, but has stopped registering.
func (b Broker) isStuck(now time.Time) bool {
	return b.Verified.After(b.Seen) && now.Sub(b.Seen) > stuckAfter
}

func (in *Input) outlookOf(b Broker) string {
	switch {
	case in.IsIsolated || in.hasNoLeader():
		return unverified
	case b.Verified.IsZero():
		return neverProbed
	case in.Now.Sub(b.Verified) >= probesFailAfter:
		return probesFail
	}
	return keptByProbes
}

func (in *Input) orphanFinding(brokers []BrokerRef, outlook string) Finding {
	f := Finding{
		Affects: "New topics and other changes on these brokers cannot reach the name servers. " + outlook,
		Broken:  outlook == probesFail || outlook == neverProbed,
		detail:  outlook,
	}
	if in.hasLostMajority() {
		f.Follows = api.RuleMajorityLost
	}
	for _, b := range brokers {
		f.About = append(f.About, api.Object{Kind: kindBroker, Name: b.Name})
	}
	f.About = append(slices.Compact(f.About), about(kindPeer, in.downPeers()...)...)
	names := f.names(kindBroker)
	f.Title = fmt.Sprintf("%s cannot register, possibly because %s",
		sentenceStart(names, len(names), "Broker %s", "Brokers %s"), downClause(in.downPeers()))
	f.Fix = in.NewListAdvice(brokers, in.downPeers()...)
	if f.Broken {
		f.Fix += "\n" + byHand("also check that the brokers are running, and that the peers can reach their ports")
	}
	if outlook != unverified { // an eviction requires a leader
		f.Fix += "\n" + evictSteps(brokers)
	}
	f.forBroker = func(name string) (title, fix string) {
		own := slices.DeleteFunc(slices.Clone(brokers), func(b BrokerRef) bool { return b.Name != name })
		narrowed := in.orphanFinding(own, outlook)
		return narrowed.Title, narrowed.Fix
	}
	return f
}

// evictSteps returns only comments, because evicting a working orphan cuts off its clients until it can register again.
func evictSteps(brokers []BrokerRef) string {
	steps := byHand("only if a broker has moved to other name servers or is stuck, remove it from the routes:")
	listed := make(map[string]bool)
	for _, b := range brokers {
		if listed[b.Name] = true; len(listed) > maxCommands {
			return steps + "\n" + byHand("for the other brokers' commands, run: namesrv broker explain NAME")
		}
		steps += "\n" + byHand("%s", evictCommand(b.Name, b.Address))
	}
	return steps
}

func evictCommand(group, address string) string {
	return shell.Command("namesrv broker evict --broker "+shell.Word(group), address)
}

// downPeers returns the IDs of the members that have not answered.
func (in *Input) downPeers() (ids []string) {
	for _, p := range in.Peers {
		if !p.Responded {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func downClause(down []string) string {
	return sentenceStart(down, len(down), "peer %s is unreachable", "peers %s are unreachable")
}
