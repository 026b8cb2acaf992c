package clientcheck

import (
	"slices"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// brokerList is a list of brokers, sorted by name and ID.
type brokerList []*broker

// withIDZero returns the master or acting master of a group, or nil.
func (f brokerList) withIDZero(name string) *broker {
	at := slices.IndexFunc(f, func(b *broker) bool { return b.name == name && b.id == 0 })
	if at < 0 {
		return nil
	}
	return f[at]
}

// isTolerated reports whether clients work despite a broker's failure. An unreachable master is never tolerated:
// producers avoid it, but consumers cannot read its queues.
func (f brokerList) isTolerated(b *broker, failure Result, servers []*server) bool {
	if b.id != 0 {
		isOnlySource := len(b.topics) > 0 && f.withIDZero(b.name) == nil
		return !isOnlySource
	}
	if failure.Check != checkDisk {
		return false
	}
	// Without topics, judgeMasters decides whether a master is left.
	return !slices.ContainsFunc(b.topics, func(topic string) bool { return !f.canAvoid(b, routeOf(topic, servers)) })
}

// canAvoid reports whether a producer retries elsewhere when a master rejects its message.
func (f brokerList) canAvoid(full *broker, r *route) bool {
	if r == nil {
		return false
	}
	t := fleet.Judge(r.model(f))
	if t.Kind == fleet.Ordered {
		return t.On(full.name).Send.Used == 0
	}
	return slices.ContainsFunc(f, func(b *broker) bool { return b.id == 0 && !b.isFull && t.On(b.name).Send.Working > 0 })
}

// judgeMasters reports the currently listed groups that take no messages. That is a failure if no other group does.
func (f brokerList) judgeMasters(current brokerList, servers []*server) (results []Result) {
	whole := Result{Check: "broker"}
	switch {
	case len(withoutProxies(servers)) == 0:
		return []Result{whole.with(Skipped, "a proxy does not list its brokers: name the topics to check")}
	case len(current) == 0:
		return []Result{whole.with(Failed, "no broker is registered",
			"Check that the brokers are running, and that their namesrvAddr lists these name servers.")}
	}
	isAnyWritable := false
	for _, b := range slices.CompactFunc(slices.Clone(current), func(a, b *broker) bool { return a.name == b.name }) {
		if at := slices.IndexFunc(f, func(probed *broker) bool { return probed.routedBroker == b.routedBroker }); at >= 0 {
			b = f[at]
		}
		switch r, name := (Result{Check: "broker", Subject: b.addr}), shell.Word(b.name); {
		case b.id != 0:
			results = append(results, r.with(Warning, name+" has no master",
				"Producers cannot send to this group. Start its master, or run \"namesrv doctor\" on a peer for the cause."))
		case b.denied&protocol.PermWrite != 0:
			results = append(results, r.with(Warning, name+" is read-only", "Set its brokerPermission to 6."))
		case slices.ContainsFunc(servers, func(s *server) bool { return s.readOnly[b.name] }):
			results = append(results, r.with(Warning, name+" is read-only in the routes",
				"For the cause and the fix, run on a peer: "+shell.Command("namesrv broker explain", b.name)))
		case !b.isFull:
			isAnyWritable = true
		}
	}
	if !isAnyWritable {
		results = append(results, whole.with(Failed, "no broker accepts messages", "Fix the warnings of at least one group."))
	}
	return results
}
