package controller

import (
	"context"
	"slices"
	"time"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

// A broker that becomes master notes the end of its log as the start of the epoch. If it began the same epoch twice, it
// would overwrite the note by which its slaves find their place in the log, and they would stop copying. A starting
// master is therefore never told an epoch that it has begun: not when it registers, not in response to its request for
// an election, and not in a notice.

// isStartingMaster reports whether a request for an election comes from the elected master while it starts. A running
// master must keep its epoch even if such a request arrives late, because a new one can stop older brokers from copying.
// A log that has shrunk shows a start even if the peer that told the master to wait is gone.
func (h *Handlers) isStartingMaster(record *masters.Record, known map[int64]BrokerStatus, w electionRequest) bool {
	sender := known[w.id]
	return w.isFromMaster(record) && (sender.hasShrunk(record) || !sender.hasFinishedStart(record))
}

// hasBegunEpoch reports whether the elected master may have served in the present epoch. Its log does not show that if
// the epoch began where the previous one did.
func hasBegunEpoch(record *masters.Record, master BrokerStatus) bool {
	return !master.Beating || master.End.Epoch >= record.MasterEpoch || master.replicatedIn(record) > 0
}

// electAfterRestart gives a starting master a new epoch, or returns errMasterStays if it needs none. If a crash has
// left it with fewer messages than a slave, that slave is elected instead.
func (h *Handlers) electAfterRestart(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus) (*masters.Record, error) {
	if record.IsInSwitchover() { // the leader ends the switchover with a new epoch
		return record, queryAgain("the master of " + record.Name + " is being moved")
	}
	if epoch, ok := h.epochBeforeSetBack(record, known); ok { // the record may not even list the real master as in sync
		h.follow(ctx, record, 0, epoch)
		return record, queryAgain("the brokers of " + record.Name + " are in a later epoch, so the longest log decides")
	}
	f := electionFactsOf(h.Store.State(), record, known, electionRequest{id: record.Master})
	winner, err := decideElection(f.withLogEnds(ctx, h.Brokers))
	master := known[record.Master]
	wasDoubted := master.DoubtedIn == record.MasterEpoch // only a new epoch ends that doubt on every peer
	switch {
	case err != nil:
		return record, err
	case winner == record.Master && !hasBegunEpoch(record, master) && !wasDoubted:
		return record, errMasterStays
	}
	return h.electNow(ctx, record, known, winner)
}

// readmit puts a slave back into the in-sync set, because it now has everything that its master has.
func (h *Handlers) readmit(ctx context.Context, record *masters.Record, id int64) (*masters.Record, error) {
	change := masters.Sync{Master: record.Master, MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch,
		InSync: append(slices.Clone(record.InSync), id)}
	next, err := h.update(ctx, record.Name, change, func(now *masters.Record) bool { return now != nil && now.IsInSync(id) })
	if err == nil && next.MasterEpoch != record.MasterEpoch {
		return nil, queryAgain(record.Name + " has changed since the decision")
	}
	return next, err
}

// queryAgain refuses an election. A starting broker repeats its request after 5 s.
func queryAgain(why string) error {
	return &masters.Refusal{Code: protocol.ElectMasterFailed, Remark: why}
}

// epochBeforeSetBack returns the epoch that a group had reached before the peers' volumes were set back, if they were.
// Only in-sync brokers count, because any other may have its epoch from another group; see aheadOfRecord.
func (h *Handlers) epochBeforeSetBack(record *masters.Record, known map[int64]BrokerStatus) (epoch int32, ok bool) {
	wasAhead := func(c candidate) bool {
		return h.Heartbeats.beganAbove(memberKey{record.Name, c.ID}, record.MasterEpoch)
	}
	epoch = electionOf(record, known, record.Master).Above
	return epoch, epoch != 0 && slices.ContainsFunc(alive(record.Candidates(false), known), wasAhead)
}

// leaveTimeToCommit limits a query to a third of the request's remaining time. With the WAN profile, the usual timeouts
// for one silent peer and one firewalled broker are longer than a broker waits, so its master could never start.
func leaveTimeToCommit(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/3)
}

// renewEpoch keeps the master in a new epoch, or appoints one that is ahead of the record. It uses a Follow, because an
// Elect can choose neither. That cancels a switchover that has begun meanwhile, so it skips the next epoch, in which the
// master may have stepped down.
func (h *Handlers) renewEpoch(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus,
	master int64) (*masters.Record, error) {
	epoch := max(record.MasterEpoch, electionOf(record, known, record.Master).Above) + 2
	change := masters.Follow{Master: master, MasterEpoch: epoch, BasedOn: record.SyncEpoch}
	renewed, err := h.update(ctx, record.Name, change, func(now *masters.Record) bool {
		return now != nil && now.MasterEpoch >= epoch
	})
	if err == nil {
		h.notices.send(renewed, known, 0)
	}
	return renewed, err
}
