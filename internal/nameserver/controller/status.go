package controller

import (
	"cmp"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// BrokerStatus is what is known about one member of a broker group.
type BrokerStatus struct {
	Alive    bool
	Beating  bool // the broker has sent a heartbeat within beatTime. One that hangs is Alive until its timeout
	Running  bool // it has been Beating for longer than a starting broker does by default
	Stopping bool // the broker has just unregistered, so it must not become master
	Waiting  bool // it is starting, and has just been refused a role
	Priority int32

	// End is where its log ended at its last heartbeat, or the zero value if there was none. HasEnd is false then, and
	// also if the broker has started again since.
	End    protocol.LogEnd
	HasEnd bool

	// The buffers of progress.go. Replicated is the highest end of the master that a peer has seen all in-sync brokers reach
	// while this was one of them. Its epoch is the master's at that time.
	Ends       reportedEnds
	Replicated protocol.LogEnd

	RanIn int32 // the last epoch in which a peer saw it run as the master, or 0; see laterepoch.go
}

// isUp reports whether a broker is alive and not stopping.
func (s BrokerStatus) isUp() bool { return s.Alive && !s.Stopping }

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
	both.Waiting = (s.Waiting || other.Waiting) && !both.Running
	both.Ends, both.Replicated = s.Ends.with(other.Ends), maxEnd(s.Replicated, other.Replicated)
	both.RanIn = max(s.RanIn, other.RanIn)
	return both
}

// isNewerThan prefers a recent heartbeat to a longer log, because a crash can shorten the log.
func (s BrokerStatus) isNewerThan(other BrokerStatus) bool {
	switch {
	case !s.Alive || !other.Alive:
		return !other.Alive
	case s.HasEnd != other.HasEnd:
		return s.HasEnd
	case s.Beating != other.Beating:
		return s.Beating
	}
	return s.End.Compare(other.End) >= 0
}

func (s BrokerStatus) message(id int64) *peerpb.GroupResponse_Member {
	return &peerpb.GroupResponse_Member{
		Id: id, Alive: s.Alive, Beating: s.Beating, Running: s.Running, Stopping: s.Stopping,
		Epoch: s.End.Epoch, Offset: s.End.Offset, Priority: s.Priority, RanIn: s.RanIn,
		HasEnd: new(s.HasEnd), Waiting: s.Waiting,
		EndsEpoch: s.Ends.epoch, Ends: s.Ends.offsets,
		ReplicatedEpoch: s.Replicated.Epoch, ReplicatedOffset: s.Replicated.Offset,
	}
}

func statusOf(m *peerpb.GroupResponse_Member) BrokerStatus {
	end, hasEnd := protocol.LogEnd{Epoch: m.GetEpoch(), Offset: m.GetOffset()}, m.GetHasEnd()
	if m != nil && m.HasEnd == nil { // from 1.10.0
		hasEnd = m.Beating || end != protocol.LogEnd{}
	}
	return BrokerStatus{
		Alive: m.GetAlive(), Beating: m.GetBeating(), Running: m.GetRunning(), Stopping: m.GetStopping(),
		Waiting: m.GetWaiting(), End: end, HasEnd: hasEnd, Priority: m.GetPriority(), RanIn: m.GetRanIn(),
		Ends:       reportedEnds{m.GetEndsEpoch(), m.GetEnds()},
		Replicated: protocol.LogEnd{Epoch: m.GetReplicatedEpoch(), Offset: m.GetReplicatedOffset()},
	}
}
