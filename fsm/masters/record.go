package masters

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"namesrv/remoting/protocol"
)

// Limits of the record of one broker group. Real groups have fewer than ten members.
const (
	maxMembers = 64
	maxSkipped = 1000 // how far a new id may be above the next free one; without a limit, a client could use up all ids
	maxEpoch   = math.MaxInt32 - 1
)

// MaxForeignEpoch is the highest epoch that this controller accepts for a master that another controller has elected.
// Every election needs a higher epoch than the one before. Without this limit, a client could pretend to be elected in
// the highest possible epoch, and the group could never elect a master again.
//
// The other controller can be a name server of this project. The first epoch of its groups is the number of seconds
// since 2020, which reaches this limit in 2054.
const MaxForeignEpoch = 1 << 30

// GroupMember is one broker of a group.
type GroupMember struct {
	ID        int64 // given by the controller; the broker keeps it for ever
	Addr      string
	CheckCode string // text by which a broker proves that it has claimed the id; it begins with the first address of the broker

	// Registered is set when the broker registers. Brokers do this right after they have claimed an id. Other clients
	// can claim ids, too, so a member that does not register is probably no broker.
	Registered bool

	// PendingHost is "" if the member is verified. Until then, it is the IP address of the client that has added the
	// member or changed its address. The member becomes verified when a broker on that host registers at the name server
	// with the member's address, or by a Join without a host. Only log entries of earlier releases contain a host.
	PendingHost string
}

// Record is the record of one broker group.
type Record struct {
	Name    string
	Cluster string
	NextID  int64         // id for the next new member
	Members []GroupMember // sorted by id; never empty

	Master      int64 // id of the elected master; 0 if there is none
	MasterEpoch int32
	SyncEpoch   int32
	InSync      []int64 // sorted ids of the members that have every acknowledged message; empty before the first election

	// Had says up to which offset each member is known to have had the group's log. A member that reports less has lost
	// messages. The values lag behind the logs, and outlast elections. An in-sync member has an end that its master has
	// reported, because a slave's log can end inside a message. Only what all in-sync members have counts.
	Had Offsets

	// Restarted is set from a start of the elected master until the next election. The master has no role meanwhile.
	Restarted bool

	// Inherited is set if the brokers of the group can have messages, but the controller does not know which broker has
	// all of them, for example after the brokers have moved here from another controller. The broker with the longest
	// log then becomes master. In a new group, which has no messages yet, the first broker that asks becomes master.
	Inherited bool

	Switchover Switchover // the planned change of the master that is under way, if any
	// Forced is set if the last election has ended a switchover, and replaced a master that had not confirmed that it is a slave.
	Forced bool
}

// Switchover is a planned change of the master. The old master may already know it, and then follows no lower epoch. All
// other brokers learn nothing before the election. The zero value means that there is none.
type Switchover struct {
	To    int64 // id of the member that is to become master
	Epoch int32 // master epoch that the old master is told
}

// IsInSwitchover reports whether a planned change of the master is under way. s can be nil.
func (s *Record) IsInSwitchover() bool { return s != nil && s.Switchover.To != 0 }

// AfterSwitchover returns the record as the old master is to see it: with the broker that is to become master.
func (s *Record) AfterSwitchover() *Record { return s.withMaster(s.Switchover.To, s.Switchover.Epoch) }

// withMaster returns the record after an election.
func (s *Record) withMaster(id int64, epoch int32) *Record {
	next := *s
	next.Master, next.InSync, next.Inherited = id, []int64{id}, false
	next.MasterEpoch, next.SyncEpoch = epoch, s.SyncEpoch+1
	next.Switchover, next.Forced = Switchover{}, false
	next.Had, next.Restarted = nil, false
	return &next
}

// IsNew reports whether the group has never had an elected master, so that a broker becomes master by asking.
func (s *Record) IsNew() bool { return len(s.InSync) == 0 && !s.Inherited }

// Member returns the member with the given id. s can be nil, which means that the group is unknown.
func (s *Record) Member(id int64) (m GroupMember, found bool) {
	if s == nil {
		return GroupMember{}, false
	}
	at, found := s.find(id)
	if found {
		m = s.Members[at]
	}
	return m, found
}

// MasterAddr returns the address of the elected master, or "".
func (s *Record) MasterAddr() string {
	m, _ := s.Member(s.Master)
	return m.Addr
}

// HasVerified reports whether a verified member has this address, see GroupMember.PendingHost. Only then may an
// election change that broker's place in the routes. Otherwise, any client could change the routes of a group that uses
// another controller, by creating a record with its name and addresses.
func (s *Record) HasVerified(addr string) bool {
	return slices.ContainsFunc(s.Members, func(m GroupMember) bool { return m.Addr == addr && m.PendingHost == "" })
}

// WithVerified returns a copy of s in which each member that satisfies isRegistered is verified. If this changes
// nothing, it returns s itself.
func (s *Record) WithVerified(isRegistered func(GroupMember) bool) *Record {
	for _, m := range s.Members {
		if m.PendingHost != "" && isRegistered(m) {
			m.PendingHost = ""
			s = s.withMember(m)
		}
	}
	return s
}

// AddrsInSync returns the addresses of the members that have every acknowledged message, sorted by id.
func (s *Record) AddrsInSync() (addrs []string) {
	for _, id := range s.InSync {
		m, _ := s.Member(id)
		addrs = append(addrs, m.Addr)
	}
	return addrs
}

// IsInSync reports whether a member has every acknowledged message.
func (s *Record) IsInSync(id int64) bool {
	_, found := slices.BinarySearch(s.InSync, id)
	return found
}

// Candidates returns the brokers that are allowed to become master. These are all brokers of the group if unclean
// elections are allowed, or if it is unknown which of them have every acknowledged message.
func (s *Record) Candidates(unclean bool) []GroupMember {
	if unclean || len(s.InSync) == 0 {
		return s.Members
	}
	return slices.DeleteFunc(slices.Clone(s.Members), func(m GroupMember) bool { return !s.IsInSync(m.ID) })
}

// hasRoom reports whether the group can have a new member with the given id.
func (s *Record) hasRoom(id int64) bool {
	return id >= 1 && id <= s.NextID+maxSkipped && (len(s.Members) < maxMembers || s.replaceable() >= 0)
}

// replaceable returns the position of the member to remove when a new member joins a full group, or -1 if there is
// none. Members that have claimed an id, but not registered, are removed first, because any client can claim ids. If a
// real broker is removed, it joins the group again with its next heartbeat.
func (s *Record) replaceable() int {
	at := -1
	for i, m := range slices.Backward(s.Members) {
		switch {
		case m.ID == s.Master || s.IsInSync(m.ID):
		case !m.Registered:
			return i
		case at < 0:
			at = i
		}
	}
	return at
}

func (s *Record) find(id int64) (int, bool) {
	return slices.BinarySearchFunc(s.Members, id, func(m GroupMember, id int64) int { return cmp.Compare(m.ID, id) })
}

// withMember returns a copy of the record that contains the member m. It replaces a member with the same id.
func (s *Record) withMember(m GroupMember) *Record {
	next := *s
	at, found := s.find(m.ID)
	if found {
		next.Members = slices.Clone(s.Members)
		next.Members[at] = m
		return &next
	}
	next.Members = slices.Clone(s.Members)
	if len(s.Members) == maxMembers {
		old := s.replaceable()
		next.Members = slices.Delete(next.Members, old, old+1)
		at, _ = next.find(m.ID)
	}
	next.Members = slices.Insert(next.Members, at, m)
	next.NextID = max(next.NextID, m.ID+1)
	return &next
}

// Check returns an error if the fields of a record contradict each other.
func (s *Record) Check() error {
	byID := func(a, b GroupMember) int { return cmp.Compare(a.ID, b.ID) }
	known := func(id int64) bool { _, found := s.find(id); return found }
	switch {
	case len(s.Members) == 0 || len(s.Members) > maxMembers || !slices.IsSortedFunc(s.Members, byID):
		return fmt.Errorf("the member list is unsorted or has an invalid length (%d)", len(s.Members))
	case s.Members[0].ID < 1 || s.Members[len(s.Members)-1].ID >= s.NextID:
		return fmt.Errorf("an id is out of range")
	case s.Master != 0 && !known(s.Master):
		return fmt.Errorf("master %d is not a member of the group", s.Master)
	case !slices.IsSorted(s.InSync) || slices.ContainsFunc(s.InSync, func(id int64) bool { return !known(id) }):
		return fmt.Errorf("the sync state set %v is unsorted or contains an unknown broker", s.InSync)
	}
	return nil
}

// Refusal is the error of a change that is not allowed. The broker or tool that asked for the change gets Code and
// Remark as the response.
type Refusal struct {
	Code   protocol.Code
	Remark string
}

// Error implements error.
func (r *Refusal) Error() string { return r.Remark }

func refuse(code protocol.Code, format string, args ...any) error {
	return &Refusal{Code: code, Remark: fmt.Sprintf(format, args...)}
}
