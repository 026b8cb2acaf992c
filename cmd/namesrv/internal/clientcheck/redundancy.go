package clientcheck

import (
	"slices"

	"namesrv/internal/diagnose/findings"
)

// fleet is a list of brokers, sorted by name and ID.
type fleet []*broker

func (f fleet) hasMaster(name string) bool {
	return slices.ContainsFunc(f, func(b *broker) bool { return b.name == name && b.id == 0 })
}

// isTolerated reports whether clients work despite a broker's failure. An unreachable master is never tolerated:
// producers avoid it, but consumers cannot read its queues.
func (f fleet) isTolerated(b *broker, failure Result, servers []*server) bool {
	if b.id != 0 {
		isOnlySource := len(b.topics) > 0 && !f.hasMaster(b.name)
		return !isOnlySource
	}
	if failure.Check != checkDisk {
		return false
	}
	// Without topics, judgeMasters decides whether a master is left.
	return !slices.ContainsFunc(b.topics, func(topic string) bool { return !f.canAvoid(b, routeOf(topic, servers)) })
}

// canAvoid reports whether a producer retries elsewhere when a master rejects its message.
func (f fleet) canAvoid(full *broker, r *route) bool {
	if r == nil {
		return false
	}
	if r.Order != "" {
		return !slices.ContainsFunc(r.orderEntries(), func(e orderEntry) bool { return e.broker == full.name })
	}
	return slices.ContainsFunc(f, func(b *broker) bool { return b.id == 0 && !b.isFull && r.queuesOn(b.name).isWritable() })
}

// judgeMasters reports the currently listed groups that take no messages. That is a failure if no other group does.
func (f fleet) judgeMasters(current fleet, servers []*server) (results []Result) {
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
		switch r, name := (Result{Check: "broker", Subject: b.addr}), findings.Word(b.name); {
		case b.id != 0:
			results = append(results, r.with(Warning, name+" has no master",
				"Producers cannot send to this group. Start its master, or run \"namesrv doctor\" on a peer for the cause."))
		case b.isReadOnly:
			results = append(results, r.with(Warning, name+" is read-only", "Set its brokerPermission to 6."))
		case slices.ContainsFunc(servers, func(s *server) bool { return s.readOnly[b.name] }):
			results = append(results, r.with(Warning, name+" is read-only in the routes",
				"For the cause and the fix, run on a peer: "+findings.Command("namesrv broker explain", b.name)))
		case !b.isFull:
			isAnyWritable = true
		}
	}
	if !isAnyWritable {
		results = append(results, whole.with(Failed, "no broker accepts messages", "Fix the warnings of at least one group."))
	}
	return results
}
