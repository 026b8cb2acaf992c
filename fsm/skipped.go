package fsm

import "namesrv/remoting/protocol"

// In RocketMQ 5.1.4 to 5.3.3 and 5.5.1, a broker with enableSplitRegistration increments its data version for every part
// of its table. Peers do not log parts that change nothing else, so the stored version falls behind. The peer that logs the
// next registration adds the version that it has skipped to, and the registration then has its usual effect.

// SkippedVersion is a data version that a peer has accepted without logging it. The zero value means that there is none.
type SkippedVersion struct {
	Stored protocol.DataVersion // in the tables at that time. Once they have another one, Latest is obsolete
	Latest protocol.DataVersion
}

// VersionOf returns the last data version that a registered broker is known to have sent.
func (v SkippedVersion) VersionOf(l *RegisteredBroker) protocol.DataVersion {
	if v != (SkippedVersion{}) && v.Stored == l.DataVersion {
		return v.Latest
	}
	return l.DataVersion
}

// hasLowerCounterThan reports whether the broker's counter has decreased, which shows that it has lost its files.
func (r *Registration) hasLowerCounterThan(known *RegisteredBroker) bool {
	return r.DataVersion.Counter < r.Skipped.VersionOf(known).Counter
}

// ChangesOnlyVersion reports whether a registration would be accepted, and would change nothing that a client can see
// except the broker's data version.
func (s *State) ChangesOnlyVersion(r *Registration) bool {
	g := newRegisterOp(s, r, 0)
	if g.known == nil || r.topicCount() > s.settings.MaxTopicsPerRegistration || g.conflicts() {
		return false
	}
	next, outcome := g.accept()
	if outcome.Refused != "" || g.d.topics.Dirty() || g.d.groups.Dirty() || g.d.lost.Dirty() || g.d.masterRecords.Dirty() {
		return false
	}
	registered := *next.Registered(r.Cluster, r.Broker, r.Addr)
	registered.DataVersion = g.known.DataVersion
	return g.known.same(&registered)
}
