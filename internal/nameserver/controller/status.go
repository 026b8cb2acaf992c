package controller

import (
	"cmp"
	"slices"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// BrokerStatus is what is known about one member of a broker group.
type BrokerStatus struct {
	Alive    bool
	Beating  bool // the broker has sent a heartbeat within beatTime. One that hangs is Alive until its timeout
	Running  bool // it has been Beating for longer than a starting broker does by default
	Stopping bool // the broker has just unregistered, so it must not become master
	End      protocol.LogEnd
	Priority int32
	Awaits   string // address of the master that it must wait for, see earlySlaves; "" if there is none

	// Replicated is the longest log that all in-sync brokers have reported while this was one of them. Its epoch is the
	// master's at that time. See replicated.go.
	Replicated protocol.LogEnd

	RanIn     int32 // the last epoch in which a peer saw it run as the master, or 0; see noteRole
	WaitsIn   int32 // the master epoch in which its request for a role has just been told to wait, or 0
	DoubtedIn int32 // the last master epoch in which the cause of that wait was LaterEpoch, or 0
}

// with combines what two peers know about a broker. A flag is set if either peer sets it.
func (s BrokerStatus) with(other BrokerStatus) BrokerStatus {
	both := s
	if other.isNewerThan(s) {
		both = other
	}
	both.End = cmp.Or(both.End, s.End, other.End) // a peer that has only had requests from the broker knows no log end
	both.Stopping = s.Stopping || other.Stopping
	both.Beating = s.Beating || other.Beating
	both.Running = s.Running || other.Running
	both.Awaits = cmp.Or(s.Awaits, other.Awaits)
	both.Replicated = slices.MaxFunc([]protocol.LogEnd{s.Replicated, other.Replicated}, protocol.LogEnd.Compare)
	both.RanIn, both.WaitsIn = max(s.RanIn, other.RanIn), max(s.WaitsIn, other.WaitsIn)
	both.DoubtedIn = max(s.DoubtedIn, other.DoubtedIn)
	return both
}

// isNewerThan prefers a recent heartbeat to a longer log, because a crash can shorten the log.
func (s BrokerStatus) isNewerThan(other BrokerStatus) bool {
	switch {
	case !s.Alive || !other.Alive:
		return !other.Alive
	case s.Beating != other.Beating:
		return s.Beating
	}
	return s.End.Compare(other.End) >= 0
}

func (s BrokerStatus) message(id int64) *peerpb.GroupResponse_Member {
	return &peerpb.GroupResponse_Member{
		Id: id, Alive: s.Alive, Beating: s.Beating, Running: s.Running, Stopping: s.Stopping,
		Epoch: s.End.Epoch, Offset: s.End.Offset, Priority: s.Priority, Awaits: s.Awaits,
		ReplicatedEpoch: s.Replicated.Epoch, ReplicatedOffset: s.Replicated.Offset,
		RanIn: s.RanIn, WaitsIn: s.WaitsIn, DoubtedIn: s.DoubtedIn,
	}
}

func statusOf(m *peerpb.GroupResponse_Member) BrokerStatus {
	return BrokerStatus{
		Alive: m.GetAlive(), Beating: m.GetBeating(), Running: m.GetRunning(), Stopping: m.GetStopping(),
		End: protocol.LogEnd{Epoch: m.GetEpoch(), Offset: m.GetOffset()}, Priority: m.GetPriority(), Awaits: m.GetAwaits(),
		Replicated: protocol.LogEnd{Epoch: m.GetReplicatedEpoch(), Offset: m.GetReplicatedOffset()},
		RanIn:      m.GetRanIn(), WaitsIn: m.GetWaitsIn(), DoubtedIn: m.GetDoubtedIn(),
	}
}
