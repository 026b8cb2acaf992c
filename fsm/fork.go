package fsm

import (
	"cmp"

	"namesrv/remoting/protocol"
)

// Fork returns a state machine that begins with this state, and whose commands do not affect it. It has no records of
// elections, so the higher state version decides between two masters, as in the Apache name server. The second result is
// the highest log index in the state. Commands must be applied with higher ones.
func (s *State) Fork() (f *FSM, last uint64) {
	next := s.withEpochsOfMasters().withElections(emptyState())
	next.history = s.history.Fork()
	last = s.history.Last()
	for _, l := range s.Lives() {
		last = max(last, l.Registered)
	}
	f = new(FSM)
	f.state.Store(next)
	return f, last
}

// withEpochsOfMasters gives elected masters the state version with which they will register, so that their predecessors lose.
func (s *State) withEpochsOfMasters() *State {
	d := s.edit()
	for set := range s.ElectionGroups() {
		l := s.Live(set.Cluster, set.Name, set.MasterAddr())
		if l != nil && s.elected(set.Name) != nil && l.DataVersion.StateVersion != 0 {
			raised := *l
			raised.DataVersion.StateVersion = max(l.DataVersion.StateVersion, int64(set.MasterEpoch))
			d.putLive(l, &raised)
		}
	}
	return d.commit()
}

// HasSettingsOf reports whether two states have the same options, views and KV entries, which include the drains.
func (s *State) HasSettingsOf(other *State) bool {
	return s.kv.Version() == other.kv.Version() && s.views == other.views && s.options == other.options
}

// TakeSettingsOf gives a fork the options, views and KV entries of another state.
func (f *FSM) TakeSettingsOf(other *State) {
	next := f.State().withKV(other)
	next.views, next.options = other.views, other.options
	f.state.Store(next)
}

// HasSameEntries reports whether a state and its fork have the same entries for a broker and its group.
func (s *State) HasSameEntries(other *State, l *Live) bool {
	ours, theirs := s.LiveByKey(l.key()), other.LiveByKey(l.key())
	ourTopics, _ := s.index.Get(l.Broker)
	theirTopics, _ := other.index.Get(l.Broker)
	return ours != nil && theirs != nil && ours.same(theirs) && s.Broker(l.Broker) == other.Broker(l.Broker) && ourTopics.version == theirTopics.version
}

// RegistrationOf returns a registration with which a broker would get the entries that it has in this state. It leaves out
// lost topics, and those for which omit returns true.
func (s *State) RegistrationOf(l *Live, omit func(topic string) bool) *Registration {
	g := s.Broker(l.Broker)
	r := &Registration{Broker: l.Broker, Addr: l.Addr, Cluster: l.Cluster, HAServerAddr: l.HAServerAddr, ID: l.ID,
		TimeoutMillis: l.TimeoutMillis, Acting: ActingFalse, Zone: g.Zone, Declared: l.Declared, DataVersion: l.DataVersion,
		Filters: l.Filters, HasFilters: true, Host: l.Host, HasTable: l.ID == g.MinID()}
	if g.Acting {
		r.Acting = ActingTrue
	}
	if !r.HasTable {
		return r
	}
	lost := make(map[string]bool)
	for _, t := range s.Lost(l.Broker) {
		lost[t.Name] = true
	}
	for name := range s.topicsWith([]string{l.Broker}) {
		if lost[name] || omit(name) {
			continue
		}
		t := s.Topic(name)
		if e, _ := t.entryOf(l.Broker, 0); e != nil {
			q := e.Settings                     // request 217 changes queues without declaring them
			q.Perm = cmp.Or(e.Declared, q).Perm // an administrator or a missing master may have taken a permission away
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: name, ReadQueueNums: q.Read, WriteQueueNums: q.Write, Perm: q.Perm, SysFlag: q.SysFlag})
		}
		if at, found := t.findMapping(l.Broker); found {
			r.Mappings = append(r.Mappings, *t.Mappings[at])
		}
	}
	r.Topics = protocol.SortedTopics(r.Topics)
	return r
}
