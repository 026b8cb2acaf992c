package masters

import (
	"slices"

	"namesrv/remoting/protocol"
)

// Rules contains the values that decide how masters are elected in all broker groups. They are the same on every peer.
type Rules struct {
	FirstEpoch int32 // master epoch and sync epoch of a new record; not less than those of any deleted record
	Unclean    bool  // brokers that lack acknowledged messages may become master
}

// Change is a change to the record of one broker group. Apply gets the present record and returns the new one. nil
// stands for a group without a record. Every error is a [Refusal].
type Change interface {
	Apply(name string, s *Record, rules Rules) (*Record, error)
}

// Claim assigns the broker id Member.ID to a new broker, which has chosen this id.
type Claim struct {
	Cluster string
	Member  GroupMember
}

// Apply implements [Change]. A broker that gets no response repeats its claim. The repetition succeeds and changes
// nothing.
func (c Claim) Apply(name string, s *Record, rules Rules) (*Record, error) {
	id := c.Member.ID
	switch {
	case s == nil && id != 1:
		return nil, refuse(protocol.BrokerIDInvalid, "%s is unknown, so its first broker gets id 1, not %d", name, id)
	case s == nil:
		first := Record{Name: name, Cluster: c.Cluster, NextID: 1, MasterEpoch: rules.FirstEpoch, SyncEpoch: rules.FirstEpoch}
		return first.withMember(c.Member), nil
	case s.Cluster != c.Cluster:
		return nil, refuse(protocol.BrokerIDInvalid, "the broker name %s belongs to the cluster %s, and not to %s", name, s.Cluster, c.Cluster)
	}
	if holder, taken := s.Member(id); taken {
		if holder.CheckCode == "" || holder.CheckCode != c.Member.CheckCode {
			return nil, refuse(protocol.BrokerIDInvalid, "another broker of %s has id %d", name, id)
		}
		return s, nil
	}
	if !s.hasRoom(id) {
		return nil, refuse(protocol.BrokerIDInvalid, "%s cannot have another broker with id %d", name, id)
	}
	return s.withMember(c.Member), nil
}

// Join stores the address of a broker that already has a broker id. If the record of the group does not contain this
// id, Join adds the broker to the record. There are two reasons why the id can be missing: another controller has
// given it to the broker, or the record was deleted. In both cases, the broker keeps its id.
type Join struct {
	Cluster string
	ID      int64
	Addr    string
	Host    string // IP address of the sender in log entries of earlier releases, see GroupMember.PendingHost

	// Same keeps a broker with a new address in the sync state set. Only log entries of earlier releases lack it. The
	// broker then leaves the set, until the master reports that it has every acknowledged message.
	Same bool

	// From is the address that the member had when the peer checked the change. If the address has changed since, the
	// change is refused. "" turns this check off.
	From string

	// MasterEpoch and FirstEpoch are used only if the broker group has no record yet. They determine the epochs of the
	// new record.
	MasterEpoch int32 // epoch in which the broker became master; 0 if it is no master
	FirstEpoch  int32 // an epoch that is higher than all epochs that the brokers of the group may know
}

// Apply implements [Change].
func (c Join) Apply(name string, s *Record, rules Rules) (*Record, error) {
	if s == nil {
		return c.takeOver(name, rules)
	}
	if s.Cluster != c.Cluster {
		return nil, refuse(protocol.BrokerNeedsRegistration, "the broker name %s belongs to the cluster %s, and not to %s", name, s.Cluster, c.Cluster)
	}
	m, found := s.Member(c.ID)
	if !found && !s.hasRoom(c.ID) {
		return nil, refuse(protocol.BrokerNeedsRegistration, "%s cannot have another broker with id %d", name, c.ID)
	}
	switch {
	case !found:
		return s.withMember(GroupMember{ID: c.ID, Addr: c.Addr, CheckCode: c.Addr, Registered: true, PendingHost: c.Host}), nil
	case m.Addr == c.Addr:
		return s.rejoin(m, c.Host), nil
	case c.From != "" && c.From != m.Addr:
		return nil, refuse(protocol.BrokerNeedsRegistration, "broker %d of %s has just got another address", c.ID, name)
	case !c.Same && s.IsInSync(c.ID) && len(s.InSync) == 1:
		return nil, refuse(protocol.BrokerNeedsRegistration, "no other broker of %s has all messages of broker %d", name, c.ID)
	}
	m.Addr, m.Registered, m.PendingHost = c.Addr, true, c.Host
	next := s.withMember(m)
	if !c.Same {
		next.leaveSync(func(id int64) bool { return id == c.ID })
	}
	return next, nil
}

// rejoin returns the record after a host has registered a member with the address that the member already has.
func (s *Record) rejoin(m GroupMember, host string) *Record {
	next := m
	next.Registered = true
	if m.PendingHost != "" {
		next.PendingHost = host
	}
	if next == m {
		return s
	}
	return s.withMember(next)
}

// leaveSync removes brokers from the sync state set. If the master is one of them, the group no longer has a master.
func (s *Record) leaveSync(gone func(id int64) bool) {
	if gone(s.Master) {
		s.Master, s.Restarted = 0, false
	}
	left := slices.DeleteFunc(slices.Clone(s.InSync), gone)
	if len(left) < len(s.InSync) { // the higher epoch tells the master that the sync state set has changed
		s.InSync, s.SyncEpoch = left, min(s.SyncEpoch+1, maxEpoch)
	}
}

// takeOver creates the record of a group that has used another controller before, or whose record was deleted. The
// broker that joins is its first member, and keeps its id.
func (c Join) takeOver(name string, rules Rules) (*Record, error) {
	epoch := max(rules.FirstEpoch, c.FirstEpoch)
	s := &Record{Name: name, Cluster: c.Cluster, NextID: 1, MasterEpoch: epoch, SyncEpoch: epoch, Inherited: true}
	if !s.hasRoom(c.ID) || max(epoch, c.MasterEpoch) > maxEpoch {
		return nil, refuse(protocol.BrokerNeedsRegistration, "%s is unknown, and its first broker cannot have id %d", name, c.ID)
	}
	if c.MasterEpoch > 0 {
		s.Master, s.MasterEpoch, s.InSync, s.Inherited = c.ID, c.MasterEpoch, []int64{c.ID}, false
	}
	return s.withMember(GroupMember{ID: c.ID, Addr: c.Addr, CheckCode: c.Addr, Registered: true, PendingHost: c.Host}), nil
}

// Sync is a master's report of which brokers of its group have every acknowledged message (the SyncStateSet).
type Sync struct {
	Master                 int64
	MasterEpoch, SyncEpoch int32 // epochs that the master knows
	InSync                 []int64

	// Addrs are the addresses that these brokers had when the report arrived, sorted by id. The change is refused if one
	// of them has changed since. Only log entries of earlier releases contain them; nil turns this check off.
	Addrs []string
}

// Apply implements [Change]. The first check that fails determines the response code. Therefore the checks have the
// same order as in the Apache controller.
func (c Sync) Apply(name string, s *Record, _ Rules) (*Record, error) {
	if s == nil {
		return nil, refuse(protocol.AlterSyncStateSetFailed, "%s is unknown", name)
	}
	members := slices.Compact(slices.Sorted(slices.Values(c.InSync)))
	switch {
	case slices.Equal(members, s.InSync):
		return nil, refuse(protocol.AlterSyncStateSetFailed, "the sync state set of %s is the same already", name)
	case c.Master != s.Master:
		return nil, refuse(protocol.InvalidMaster, "the master of %s is %d, not %d", name, s.Master, c.Master)
	case c.MasterEpoch != s.MasterEpoch:
		return nil, refuse(protocol.FencedMasterEpoch, "the master epoch of %s is %d, not %d", name, s.MasterEpoch, c.MasterEpoch)
	case c.SyncEpoch != s.SyncEpoch:
		return nil, refuse(protocol.FencedSyncEpoch, "the epoch of the sync state set of %s is %d, not %d", name, s.SyncEpoch, c.SyncEpoch)
	}
	for _, id := range members {
		if _, known := s.Member(id); !known {
			return nil, refuse(protocol.InvalidReplicas, "%s has no broker with id %d", name, id)
		}
	}
	if !slices.Contains(members, s.Master) || s.SyncEpoch >= maxEpoch {
		return nil, refuse(protocol.AlterSyncStateSetFailed, "the sync state set of %s lacks the master %d, or has used up its epochs", name, s.Master)
	}
	next := *s
	next.InSync, next.SyncEpoch = members, s.SyncEpoch+1
	if len(s.InSync) == 1 {
		next.Had = s.hadWithSlaves()
	}
	if c.Addrs != nil && !slices.Equal(c.Addrs, next.AddrsInSync()) {
		return nil, refuse(protocol.InvalidReplicas, "a broker of %s has just got another address", name)
	}
	return &next, nil
}

// Elect makes another broker of the group the master. It ends a [Switchover], and can then also choose the old master.
// If the master has restarted, it can choose any member, because that master may have lost what others still have.
type Elect struct {
	Winner                 int64
	MasterEpoch, SyncEpoch int32 // epochs of the record on which the decision is based

	// Above is an epoch that the new master epoch must exceed, because a broker of the group has it in its log. It must
	// not be higher than MaxForeignEpoch.
	Above int32

	// SteppedDown says that the old master has confirmed the switchover.
	SteppedDown bool

	// Obstacle tells the history why a switchover keeps the old master.
	Obstacle string

	// Had replaces [Record.Had]. It leaves out the offsets beyond the winner's log, because those messages are given up.
	Had Offsets
}

// Apply implements [Change].
func (c Elect) Apply(name string, s *Record, rules Rules) (*Record, error) {
	if s == nil {
		return nil, refuse(protocol.BrokerNeedsRegistration, "%s is unknown", name)
	}
	isWinner := func(m GroupMember) bool { return m.ID == c.Winner }
	isServing := c.Winner == s.Master && !s.IsInSwitchover() && !s.Restarted
	switch {
	case c.MasterEpoch != s.MasterEpoch || c.SyncEpoch != s.SyncEpoch:
		return nil, refuse(protocol.ElectMasterFailed, "%s has changed since the decision", name)
	case isServing || !slices.ContainsFunc(s.Candidates(rules.Unclean || s.Restarted), isWinner):
		return nil, refuse(protocol.ElectMasterFailed, "broker %d of %s cannot become master", c.Winner, name)
	case max(s.MasterEpoch, s.SyncEpoch, s.Switchover.Epoch) >= maxEpoch || c.Above > MaxForeignEpoch:
		return nil, refuse(protocol.ElectMasterFailed, "%s has used up its epochs", name)
	}
	epoch := max(s.MasterEpoch, c.Above) + 1
	if c.Winner == s.Switchover.To {
		epoch = max(epoch, s.Switchover.Epoch)
	} else {
		epoch = max(epoch, s.Switchover.Epoch+1) // the old master may have been told another winner of that epoch
	}
	next := s.withMaster(c.Winner, epoch)
	next.Forced = s.IsInSwitchover() && !c.SteppedDown && c.Winner != s.Master
	return next.WithProgress(Progress{next.SyncEpoch, c.Had}), nil
}

// Plan begins a [Switchover] to the winner of an election.
type Plan Elect

// Apply implements [Change].
func (c Plan) Apply(name string, s *Record, rules Rules) (*Record, error) {
	if s.IsInSwitchover() {
		return nil, refuse(protocol.ElectMasterFailed, "broker %d is just becoming master of %s", s.Switchover.To, name)
	}
	elected, err := Elect(c).Apply(name, s, rules)
	if err != nil {
		return nil, err
	}
	next := *s
	next.Switchover = Switchover{To: elected.Master, Epoch: elected.MasterEpoch}
	return &next, nil
}

// ElectedElsewhere returns the record after another controller has elected the broker with the given address. The
// broker is then the master, with the epoch of that election. The record does not change if none of the
// [Record.Candidates] has this address, or if an epoch would exceed its limit.
func (s *Record) ElectedElsewhere(addr string, epoch int64, unclean bool) *Record {
	candidates := s.Candidates(unclean)
	at := slices.IndexFunc(candidates, func(m GroupMember) bool { return m.Addr == addr })
	if at < 0 || epoch > MaxForeignEpoch || s.SyncEpoch >= maxEpoch {
		return s
	}
	return s.withMaster(candidates[at].ID, int32(epoch))
}

// Follow brings a record up to date whose brokers are in later epochs, because a volume of the name servers was set back, or
// another controller has elected a master. Log entries below feature level 12 also use it to end the restart of a master.
type Follow struct {
	Master      int64 // 0 if it is unknown; the broker with the longest log is then elected
	MasterEpoch int32
	SyncEpoch   int32 // above all that the brokers know, so that the master reports its slaves anew
	BasedOn     int32 // sync epoch of the record on which the decision is based
}

// Apply implements [Change].
func (c Follow) Apply(name string, s *Record, _ Rules) (*Record, error) {
	_, isMember := s.Member(c.Master)
	switch {
	case s == nil || c.BasedOn != s.SyncEpoch || c.MasterEpoch < s.MasterEpoch || c.Master != 0 && !isMember:
		return nil, refuse(protocol.ElectMasterFailed, "%s has changed since the decision", name)
	case max(c.MasterEpoch, c.SyncEpoch, s.SyncEpoch) > MaxForeignEpoch:
		return nil, refuse(protocol.ElectMasterFailed, "%s has used up its epochs", name)
	}
	next := s.withMaster(c.Master, c.MasterEpoch)
	if next.SyncEpoch = max(next.SyncEpoch, c.SyncEpoch); c.Master == 0 {
		next.InSync, next.Inherited = nil, true
	}
	return next, nil
}

// Clean removes brokers from the record of their group, because they will not return. Without IDs, it removes the whole
// record.
type Clean struct {
	IDs []int64

	// SyncEpoch is that of the record on which the decision is based. If it has changed, one of the brokers may be master
	// now, and the change is refused. nil turns this check off.
	SyncEpoch *int32
}

// Removes reports whether the change removes the broker with the given id.
func (c Clean) Removes(id int64) bool { return len(c.IDs) == 0 || slices.Contains(c.IDs, id) }

// Apply implements [Change]. If no remaining broker is known to have every acknowledged message, the one with the
// longest log becomes the next master.
func (c Clean) Apply(name string, s *Record, _ Rules) (*Record, error) {
	if s == nil {
		return nil, refuse(protocol.InvalidCleanRequest, "%s is unknown", name)
	}
	if c.SyncEpoch != nil && *c.SyncEpoch != s.SyncEpoch {
		return nil, refuse(protocol.InvalidCleanRequest, "%s has just changed; try again", name)
	}
	next := *s
	next.Members = slices.DeleteFunc(slices.Clone(s.Members), func(m GroupMember) bool { return c.Removes(m.ID) })
	switch len(next.Members) {
	case 0:
		return nil, nil
	case len(s.Members):
		return s, nil
	}
	next.leaveSync(c.Removes)
	next.Had = s.Had.Without(func(id, _ int64) bool { return c.Removes(id) })
	next.Inherited = s.Inherited || len(next.InSync) == 0 && len(s.InSync) > 0
	return &next, nil
}
