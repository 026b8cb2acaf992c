package explain

import (
	"fmt"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/diagnose/findings"
)

// Broker says whether programs can use a broker group, and if not, why. group contains its registered brokers.
func Broker(name string, group []api.Broker, f Facts) Explanation {
	quoted := findings.Word(name)
	at := slices.IndexFunc(group, func(b api.Broker) bool { return b.ID == 0 })
	switch {
	case at < 0 && f.isBlocked(name), f.has(findings.BrokerReadOnly), f.has(findings.TopicsReadOnly):
		return f.explanation("")
	case len(group) == 0 && f.gone(name).Change == nil:
		return f.explanation(quoted + " is not registered, and does not appear in the event history. " +
			"Check its name and its namesrvAddr setting. To see whether the access policy refused it, run: " +
			"namesrv access show")
	case len(group) == 0:
		return f.explanation("", f.gone(name))
	case at < 0:
		return f.explanation(quoted + " has no master.")
	}
	master, usable := group[at], "all its topics"
	switch {
	case f.has(findings.SameID):
		return f.explanation(quoted + " is in the routes, but several brokers share its name and one ID.")
	case master.WriteTopics == 0 && master.Topics > 0:
		return f.explanation("", f.readOnly(name, "", history.Permission))
	case master.HeartbeatMS < 0 && f.has(findings.BrokerOrphaned):
		return f.explanation(fmt.Sprintf("%s is in the routes, but its master %s is not connected to any reachable peer.",
			quoted, findings.Word(master.Address)))
	case master.HeartbeatMS < 0:
		return f.explanation(fmt.Sprintf("%s is in the routes, but its master %s is not connected to any reachable peer. Check that it is running.", quoted, findings.Word(master.Address)))
	case f.isBlocked(name) || f.has(findings.AccessRefused) || f.has(findings.NoReaders) || f.hasBrokerProblem():
		return f.explanation(fmt.Sprintf("%s is in the routes, and its master is %s.", quoted, findings.Word(master.Address)))
	case master.HeartbeatMS > findings.SilentAfter.Milliseconds():
		return f.explanation(fmt.Sprintf("%s is in the routes, but its master %s was last seen %d s ago. "+
			"Check that it responds.", quoted, findings.Word(master.Address), master.HeartbeatMS/1000))
	case master.WriteTopics < master.Topics:
		usable = fmt.Sprintf("%d of its %d topics", master.WriteTopics, master.Topics)
	}
	return f.explanation(fmt.Sprintf("%s is healthy: its master is %s, and producers can send to %s.", quoted, findings.Word(master.Address), usable))
}

// hasBrokerProblem reports whether doctor finds fault with the broker, rather than with peers or topic placement.
func (f Facts) hasBrokerProblem() bool {
	isBroker := func(o api.Object) bool { return o.Kind == "broker" }
	return slices.ContainsFunc(f.Findings, func(f api.Finding) bool {
		return f.Rule != findings.OneBrokerOnly && slices.ContainsFunc(f.About, isBroker)
	})
}

// Probes returns a line for each broker that some peers cannot probe, or "" if there is none.
func Probes(group []api.Broker) string {
	var text strings.Builder
	for _, b := range group {
		if len(b.Unreachable) == 0 {
			continue
		}
		var peers []string
		for _, u := range b.Unreachable {
			peers = append(peers, u.Peer)
		}
		fmt.Fprintf(&text, "\n%s cannot be probed from %s (%s). A firewall, NAT or TLS is the usual cause. "+
			"If this broker stops sending heartbeats, it stays in the routes for its full timeout of %d s.",
			findings.Word(b.Address), strings.Join(peers, ", "), b.Unreachable[0].Reason, b.TimeoutMS/1000)
	}
	return text.String()
}
