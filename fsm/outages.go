package fsm

import (
	"fmt"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// The tables keep the last outage of each member besides its events, because the history can drop those, and a new leader
// must know which outages are still open.

const (
	// maxOutages is far above the size of any cluster. The leader deletes the entries of removed members.
	maxOutages = 256

	// streakMillis is the longest time between two outages of one streak.
	streakMillis = 10 * 60 * 1000
)

// Outage is a time in which a member of the cluster was unreachable. The zero value means that none is recorded.
type Outage struct {
	Began, Ended int64 // milliseconds since 1970; Ended is 0 until the member has returned
	Streak       int   // number of outages in close succession, up to and including this one
	Intermittent bool  // the member was reachable at times
	StartUnknown bool  // no peer observed the time before Began
}

// IsOpen reports whether the outage has begun and not ended.
func (o Outage) IsOpen() bool { return o.Began != 0 && o.Ended == 0 }

// Summary says how long an outage that has ended lasted. Events store this text.
func (o Outage) Summary() string {
	text := "unreachable for " + roundedUp(uint64(max(o.Ended-o.Began, 1)))
	if o.Intermittent {
		text = "intermittently " + text
	}
	if o.StartUnknown {
		text += ", and possibly before that"
	}
	return text
}

// LastOutage returns the last outage of the member with the given member ID.
func (s *State) LastOutage(member string) Outage {
	at := slices.IndexFunc(s.outages, func(o *fsmpb.Outage) bool { return o.Member == member })
	if at < 0 {
		return Outage{}
	}
	o := s.outages[at]
	return Outage{
		Began: o.BeganMillis, Ended: o.EndedMillis, Streak: int(o.Streak),
		Intermittent: o.Intermittent, StartUnknown: o.StartUnknown,
	}
}

// MembersWithOutage returns the member IDs for which [State.LastOutage] has a result.
func (s *State) MembersWithOutage() (members []string) {
	for _, o := range s.outages {
		members = append(members, o.Member)
	}
	return members
}

// OutageStep is what an [OutageChange] reports.
type OutageStep = fsmpb.OutageChange_Step

// The steps of an outage. A step that the tables already reflect has no effect.
const (
	OutageBegan   = fsmpb.OutageChange_STEP_BEGAN
	OutageEnded   = fsmpb.OutageChange_STEP_ENDED
	MemberRemoved = fsmpb.OutageChange_STEP_REMOVED // deletes the member's last outage, open or not
)

// OutageChange describes a step of a member's outage.
type OutageChange struct {
	Step         OutageStep
	Member, Node string // member ID and node ID
	At           int64  // milliseconds since 1970
	Why          string // for the history
	Intermittent bool   // only for OutageEnded
	StartUnknown bool   // only for OutageBegan
}

// RecordOutage returns the command that stores a step of an outage.
func RecordOutage(c OutageChange) Proposal {
	m := &fsmpb.OutageChange{
		Step: c.Step, Member: c.Member, Node: c.Node, Millis: c.At, Why: c.Why,
		Intermittent: c.Intermittent, StartUnknown: c.StartUnknown,
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_OutageChange{OutageChange: m}})
}

type outageCommand struct{ *fsmpb.OutageChange }

func loadOutageChange(m *fsmpb.OutageChange, version uint32) (command, error) {
	isKnownStep := OutageBegan <= m.Step && m.Step <= MemberRemoved
	rules := rulesOf(version, version)
	isTooNew := !rules.recordsOutages || m.StartUnknown && !rules.recordsUnknownStarts
	if isTooNew || !isKnownStep || m.Millis <= 0 {
		return nil, fmt.Errorf("%w: outage: step %d at %d, version %d", ErrBadCommand, m.Step, m.Millis, version)
	}
	return outageCommand{m}, nil
}

func (c outageCommand) apply(s *State, _ uint64) (*State, Result) {
	last := s.LastOutage(c.Member)
	list := slices.DeleteFunc(slices.Clone(s.outages), func(o *fsmpb.Outage) bool { return o.Member == c.Member })
	switch {
	case c.Step == OutageBegan && !last.IsOpen():
		o := &fsmpb.Outage{Member: c.Member, BeganMillis: c.Millis, Streak: 1, StartUnknown: c.StartUnknown}
		if last.Ended != 0 && c.Millis-last.Ended < streakMillis {
			o.Streak += uint32(last.Streak)
		}
		list = append(list, o)
	case c.Step == OutageEnded && last.IsOpen():
		began := last.Began // possibly by another leader's clock
		list = append(list, &fsmpb.Outage{
			Member: c.Member, BeganMillis: began, EndedMillis: max(c.Millis, began),
			Streak: uint32(last.Streak), Intermittent: c.Intermittent, StartUnknown: last.StartUnknown,
		})
	case c.Step != MemberRemoved:
		return s, Result{Code: protocol.Success}
	}
	next := s.copyForEvents()
	next.outages = list[max(0, len(list)-maxOutages):]
	return next, Result{Code: protocol.Success}
}

func (c outageCommand) events(done effect) []*history.Event {
	e := &history.Event{
		Kind: history.Outage, Member: c.Node, Millis: c.Millis, Why: c.Why, Host: history.OutageHost,
	}
	switch before := done.before.LastOutage(c.Member); {
	case c.Step == OutageBegan:
		e.Title = short(c.Node) + " became unreachable"
	case c.Step == OutageEnded:
		e.Title, e.Detail = short(c.Node)+" is reachable again", done.after.LastOutage(c.Member).Summary()
	case before.IsOpen():
		before.Ended = c.Millis
		e.Title, e.Detail = short(c.Node)+" did not return before its removal", before.Summary()
	default:
		return nil
	}
	return []*history.Event{e}
}
