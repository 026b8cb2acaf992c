package findings

import (
	"slices"
	"strings"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

// judged adds the model's answers to an input that a test has built without tables.
func judged(in Input) Input {
	all := make(map[string]fleet.Topic)
	failing := make(map[string]fleet.Summary)
	for t := range in.topics() {
		var r fleet.Route
		for _, q := range t.Queues {
			g := in.group(q.Group)
			h := fleet.Host{Broker: q.Group, Read: 1, Write: 1, Perm: protocol.PermRead, BrokerPerm: protocol.PermRead,
				IsListed: true, HasMaster: g.hasMaster(), IsDrained: g.Drained}
			if q.ClosedBy == fleet.NoReason {
				h.Perm = protocol.PermReadWrite
			}
			if q.ClosedBy != fleet.Forbidden {
				h.BrokerPerm = protocol.PermReadWrite
			}
			r.Hosts = append(r.Hosts, h)
		}
		slices.SortFunc(r.Hosts, func(a, b fleet.Host) int { return strings.Compare(a.Broker, b.Broker) })
		if all[t.Name] = fleet.Judge(r); all[t.Name].Send.Fails() {
			failing[t.Name] = all[t.Name].Summary
		}
	}
	in.Judge = func(name string) fleet.Topic { return all[name] }
	in.Failing = func() map[string]fleet.Summary { return failing }
	return in
}
