package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// JournalEntry is something that a broker has said to a peer that could not store it: a registration, a single topic, or its end. It can
// reach the log much later, and then has no effect if something has superseded it.
type JournalEntry struct {
	Encoded []byte // the command
	Since   uint64 // log entries up to this index are older
	Group   string // broker name
	Key     string // the broker, see [Key]; "" for a single topic, whose request names no address

	millis           int64 // see [JournalEntry.Backdated]
	decoded          Command
	survivesDeletion bool // see [rules]; it follows the version of the journal
}

// DecodeJournalEntry decodes the command of a journal. The error wraps ErrUnknownCommand or ErrBadCommand.
func DecodeJournalEntry(encoded []byte, since uint64) (JournalEntry, error) {
	decoded, err := Decode(encoded)
	if err != nil {
		return JournalEntry{}, err
	}
	if unregister, ok := decoded.command.(unregisterCommand); ok {
		decoded.command = unregister.removeCommand // the time of its replay says nothing about when the broker stopped
	}
	l := JournalEntry{Encoded: encoded, Since: since, decoded: decoded, survivesDeletion: true}
	switch c := decoded.command.(type) {
	case registerCommand:
		l.Group, l.Key = c.r.Broker, Key(c.r.Cluster, c.r.Broker, c.r.Addr)
		return l, nil
	case registerTopicCommand:
		if len(c.queues) > 0 {
			l.Group = c.queues[0].BrokerName
			return l, nil
		}
	case removeCommand:
		if len(c) == 1 {
			l.Key = c[0].Key
			l.Group, _ = SplitKey(l.Key)
			return l, nil
		}
	}
	return JournalEntry{}, fmt.Errorf("%w: a journal cannot contain this command", ErrBadCommand)
}

// IsEnd reports whether the broker has ended.
func (l JournalEntry) IsEnd() bool {
	_, is := l.decoded.command.(removeCommand)
	return is
}

// Ends reports whether the command removes the registration that its broker has in a state, and not an earlier one.
func (l JournalEntry) Ends(s *State) bool {
	end, isEnd := l.decoded.command.(removeCommand)
	registered := s.RegisteredByKey(l.Key)
	return isEnd && registered != nil && registered.LogIndex == end[0].LogIndex
}

// registration returns nil for the other kinds.
func (l JournalEntry) registration() *Registration {
	c, _ := l.decoded.command.(registerCommand)
	return c.r
}

// EndsRoleOf reports whether the broker that sent an earlier registration has ended, or has taken another ID.
func (l JournalEntry) EndsRoleOf(earlier JournalEntry) bool {
	before, now := earlier.registration(), l.registration()
	return before != nil && earlier.Key == l.Key && (now == nil || now.ID != before.ID)
}

func (l JournalEntry) hasTopic(name string) bool {
	if r := l.registration(); r != nil { // RegisterBroker has sorted the topics
		_, found := slices.BinarySearchFunc(r.Topics, name, compareName)
		return found
	}
	c, ok := l.decoded.command.(registerTopicCommand)
	return ok && c.topic == name
}

// Replaces reports whether an earlier command of the same group is no longer needed. A registration does not say whether it has
// all topics, so it replaces only what it repeats, and what is so old that the broker has repeated all that still holds.
func (l JournalEntry) Replaces(earlier JournalEntry, isOld bool) bool {
	r := l.registration()
	if l.IsEnd() {
		return earlier.Key == l.Key
	}
	switch c := earlier.decoded.command.(type) {
	case registerCommand:
		isMissing := func(t protocol.TopicConfig) bool { return !l.hasTopic(t.Name) }
		takesID := r != nil && r.ID == c.r.ID && r.DataVersion.StateVersion >= c.r.DataVersion.StateVersion
		return r != nil && (earlier.Key == l.Key || takesID) && (isOld && len(r.Topics) > 1 || !slices.ContainsFunc(c.r.Topics, isMissing))
	case registerTopicCommand:
		if later, ok := l.decoded.command.(registerTopicCommand); ok {
			isSame := func(a, b protocol.QueueData) bool { return a.BrokerName == b.BrokerName }
			return later.topic == c.topic && slices.EqualFunc(later.queues, c.queues, isSame)
		}
		return isOld || l.hasTopic(c.topic) && len(c.queues) == 1 && r.ID == masterID
	}
	return false
}

// HasSuperseded reports whether a journal entry would undo something newer: a registration, an election, a deletion or a restore.
func (s *State) HasSuperseded(l JournalEntry) bool {
	switch c := l.decoded.command.(type) {
	case removeCommand:
		registered := s.RegisteredByKey(l.Key)
		return registered != nil && registered.LogIndex > l.Since
	case registerCommand:
		if rest := s.restOf(l); rest != c.r && len(rest.Topics) == 0 || s.knowsBetter(rest, l.Since) {
			return true
		}
	case registerTopicCommand:
		of, _ := s.index.Get(l.Group)
		if of.changed > l.Since && of.topics.Has(c.topic) {
			return true
		}
	}
	return s.isUndoneByDeletion(l)
}

// knowsBetter reports whether the role or the topics in a registration are stale. The index alone does not show this: an older
// registration can have waited for a disk, or in the journal of another peer.
func (s *State) knowsBetter(r *Registration, since uint64) bool {
	g, record, ours := s.BrokerGroup(r.Broker), s.elected(r.Broker), r.DataVersion
	if g == nil {
		return false
	}
	for l := range s.RegisteredBrokersOf(g) {
		theirs, isSame := l.DataVersion, l.Addr == r.Addr
		order := cmp.Or(cmp.Compare(theirs.StateVersion, ours.StateVersion), cmp.Compare(theirs.Timestamp, ours.Timestamp), cmp.Compare(theirs.Counter, ours.Counter))
		switch {
		case isSame && record != nil && ours.StateVersion != 0 && ours.StateVersion < int64(record.MasterEpoch):
			return true
		case l.LogIndex > since && (order > 0 && (isSame || l.ID == r.ID) || order == 0 && isSame && l.ID != r.ID):
			return true
		}
	}
	return false
}

// restOf returns what a late registration still adds. That excludes deleted topics. After its master has registered a newer
// version, it is only the topics that the tables lack, because the newer registration may have been an incremental one.
func (s *State) restOf(entry JournalEntry) *Registration {
	r, since := s.withoutDeleted(entry), entry.Since
	l, ours := s.Registered(r.Cluster, r.Broker, r.Addr), r.DataVersion
	if l == nil || l.LogIndex <= since || l.ID != masterID || r.ID != masterID || s.settings.DeleteTopicWithBrokerRegistration {
		return r
	}
	if theirs := l.DataVersion; theirs.StateVersion != ours.StateVersion || theirs.Timestamp < ours.Timestamp || theirs.Counter <= ours.Counter {
		return r
	}
	g, rest := s.BrokerGroup(r.Broker), *r
	of, _ := s.index.Get(r.Broker)
	rest.Topics = remaining(r.Topics, func(t protocol.TopicConfig) bool { return of.topics.Has(t.Name) })
	rest.Mappings = remaining(r.Mappings, func(m protocol.QueueMapping) bool { return of.topics.Has(m.Topic) })
	rest.DataVersion, rest.HAServerAddr, rest.TimeoutMillis, rest.Declared = l.DataVersion, l.HAServerAddr, l.TimeoutMillis, l.Declared
	rest.Skipped = SkippedVersion{}
	if rest.Zone, rest.HasFilters, rest.Acting = g.Zone, false, ActingFalse; g.Acting {
		rest.Acting = ActingTrue
	}
	return &rest
}

// KeepsWipeAfter reports whether the log has missed the end of a master, whose restart would have ended a wipe. The result is false
// if the history no longer shows that, so it must not decide the effect of a command.
func (s *State) KeepsWipeAfter(end JournalEntry) bool {
	l := s.RegisteredByKey(end.Key)
	if l == nil || l.ID != masterID {
		return false
	}
	isAboutIt := func(e *history.Event) bool {
		return e.Broker == l.Broker && (e.Kind == history.Permission || e.Kind == history.Broker && e.Address == l.Addr)
	}
	if l.LogIndex > end.Since && (s.history.Dropped() > end.Since || slices.ContainsFunc(s.history.After(end.Since), isAboutIt)) {
		return false
	}
	of, _ := s.index.Get(l.Broker)
	for name := range of.topics.All() {
		if e, _ := s.Topic(name).entryOf(l.Broker, 0); e != nil && e.Settings.Perm != e.Declared.Perm {
			return true
		}
	}
	return false
}

// WithJournalEntry returns the state after a journal entry that has not been superseded. Outside of [FSM.Apply], s must come from
// [State.Fork] or from this method, and can be used only once, because the versions of a history share one array.
func (s *State) WithJournalEntry(l JournalEntry, index uint64, millis int64) (*State, Result) {
	c := l.decoded
	if end, isEnd := c.command.(removeCommand); isEnd && s.RegisteredByKey(l.Key) != nil {
		c.command = removeCommand{{Key: l.Key, LogIndex: s.RegisteredByKey(l.Key).LogIndex, Why: end[0].Why}} // the peer knew another index
	} else if l.registration() != nil {
		c.command = registerCommand{s.restOf(l)}
	}
	return s.with(c, index, millis)
}

// journalCommand applies journal entries in one step, so that no client sees a restarted broker between its end and its registration.
type journalCommand []JournalEntry

// ReplayJournal returns the command that stores the journal entries of one group.
func ReplayJournal(entries []JournalEntry) Proposal {
	m := new(fsmpb.Journal)
	for _, l := range entries {
		m.Entries = append(m.Entries, &fsmpb.Journal_Entry{Command: l.Encoded, Since: l.Since, Millis: l.millis})
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_Journal{Journal: m}})
}

func loadJournal(m *fsmpb.Journal, version uint32) (command, error) {
	c := make(journalCommand, len(m.Entries))
	for i, e := range m.Entries {
		var err error
		if c[i], err = DecodeJournalEntry(e.Command, e.Since); err != nil {
			return nil, err
		}
		c[i].millis = e.Millis
		c[i].survivesDeletion = rulesOf(version, version).survivesDeletion
	}
	return c, nil
}

func (c journalCommand) apply(s *State, index uint64) (*State, Result) { return c.applyAt(s, index, 0) }

// events returns none, because each journal entry records its own.
func (journalCommand) events(effect) []*history.Event { return nil }

func (c journalCommand) applyAt(s *State, index uint64, millis int64) (*State, Result) {
	all := Result{Code: protocol.Success}
	next := c.each(s, index, millis, func(_ JournalEntry, res Result) {
		all.Changed, all.Notices = all.Changed || res.Changed, append(all.Notices, res.Notices...)
	})
	return next, all
}

// each applies the commands that s has not superseded. A master of another controller must register again, because only the
// peers can find out whether ours is alive.
func (c journalCommand) each(s *State, index uint64, millis int64, applied func(JournalEntry, Result)) *State {
	next := s
	for _, l := range c {
		r := l.registration()
		isElectedElsewhere := r != nil && s.IsElectedElsewhere(r)
		if !s.HasSuperseded(l) && !isElectedElsewhere && !s.MayBeStopping(l, millis) {
			var res Result
			next, res = next.WithJournalEntry(l, index, eventTime(l.millis, millis))
			applied(l, res)
		}
	}
	return next
}

// PreviewJournal returns the tables as they would be after [ReplayJournal], and calls applied for each command that would count.
func (s *State) PreviewJournal(entries []JournalEntry, applied func(JournalEntry, Result)) *State {
	fork := *s
	fork.history = s.history.Fork()
	return journalCommand(entries).each(&fork, s.history.Last()+1, 0, applied)
}

// Fork returns the state to which a peer applies its own journal. It has no records of elections, so the higher state version
// decides between two masters, as in the Apache name server.
func (s *State) Fork() *State {
	next := s.withEpochsOfMasters().withMasterRecords(emptyState())
	next.history = s.history.Fork()
	return next
}

// withEpochsOfMasters gives elected masters the state version with which they will register, so that their predecessors lose.
func (s *State) withEpochsOfMasters() *State {
	d := s.edit()
	for record := range s.MasterRecords() {
		l := s.Registered(record.Cluster, record.Name, record.MasterAddr())
		if l != nil && s.elected(record.Name) != nil && l.DataVersion.StateVersion != 0 {
			raised := *l
			raised.DataVersion.StateVersion = max(l.DataVersion.StateVersion, int64(record.MasterEpoch))
			d.putRegistered(l, &raised)
		}
	}
	return d.commit()
}

// HasSameEntries reports whether a state and its fork have the same entries for a broker and its group.
func (s *State) HasSameEntries(other *State, l *RegisteredBroker) bool {
	ours, theirs := s.RegisteredByKey(l.key()), other.RegisteredByKey(l.key())
	ourTopics, _ := s.index.Get(l.Broker)
	theirTopics, _ := other.index.Get(l.Broker)
	return ours != nil && theirs != nil && ours.same(theirs) && s.BrokerGroup(l.Broker) == other.BrokerGroup(l.Broker) && ourTopics.revision == theirTopics.revision
}
