package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"namesrv/cluster"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/wait"
	"namesrv/remoting/protocol"
)

// The peer that is asked to move a live master only commits the plan to the Raft log, and waits. The leader carries it
// out (switchover.go), so a new leader can complete an interrupted switchover with the same code.

const (
	maxMoves = 4 // attempts of one command. Under a load of large messages, the old master is often ahead

	// resyncLimit is how long the next attempt waits for the chosen broker, which connects to its master again after 5 s,
	// and must then catch up.
	resyncLimit = 40 * time.Second
	moveTime    = 3 * time.Second // time that must be left for another attempt

	movePoll = 10 * time.Millisecond // time between two looks at the tables
)

// ElectionResult is the result of an election.
type ElectionResult struct {
	*masters.Record
	// Warning is "", or says why acknowledged messages may have been lost.
	Warning string

	isPlanned bool // the old master was alive
}

const (
	warningUnconfirmed = "messages may have been lost: the old master hangs or is gone, so its log could not be compared with that of the new one"
	warningShorterLog  = "messages have been lost: the new master lacks some that the group had replicated"
)

// errForced ends a move in which a third broker has replaced the old master.
var errForced = errors.New(warningUnconfirmed)

// notMovedError is the error of a move after which the chosen broker is not master.
type notMovedError struct {
	record *masters.Record
	why    error
}

func (e notMovedError) Error() string {
	return fmt.Sprintf("Failed to elect a new master: %v. The master of %s is broker %d at %s", e.why, e.record.Name, e.record.Master, e.record.MasterAddr())
}

func (e notMovedError) Unwrap() []error {
	return []error{e.why, &masters.Refusal{Code: protocol.ElectMasterFailed, Remark: e.Error()}}
}

// switchOver moves the role of a live master to another broker, and waits until that is done.
func (h *Handlers) switchOver(ctx context.Context, record *masters.Record, known map[int64]BrokerStatus, to int64) (ElectionResult, error) {
	planned := record
	if record.Switchover.To != to {
		err := h.checkSuccessor(ctx, record, to)
		if err != nil {
			return ElectionResult{}, err
		}
		plan := masters.Plan(electionOf(record, known, to))
		plan.Had = nil // the election at its end carries them
		planned, err = h.update(ctx, record.Name, plan, func(now *masters.Record) bool {
			return now != nil && (now.Switchover.To == to || now.MasterEpoch > record.MasterEpoch)
		})
		if err != nil {
			return ElectionResult{}, err
		}
	}
	wake := &peerpb.Message{Kind: &peerpb.Message_Suspects{Suspects: &peerpb.Suspects{Brokers: []string{record.Name}}}}
	_ = peerrpc.Call(ctx, h.Raft, "", wake, nil) // otherwise the leader finds the switchover with its next scan
	now, hasEnded := h.await(ctx, record.Name, func(now *masters.Record) bool { return !now.IsInSwitchover() || now.Switchover != planned.Switchover })
	switch {
	case !hasEnded:
		return ElectionResult{}, fmt.Errorf("%w: the leader goes on with the change of the master", cluster.ErrUnknownOutcome)
	case now == nil:
		return ElectionResult{}, &masters.Refusal{Code: protocol.ElectMasterFailed, Remark: record.Name + " has just been deleted"}
	case now.Master != to && now.Forced:
		return ElectionResult{}, notMovedError{now, errForced}
	case now.Master != to:
		why := cmp.Or(h.Store.State().Obstacle(now), fmt.Sprintf("broker %d is gone or lacks messages, see namesrv events", to))
		return ElectionResult{}, notMovedError{now, errors.New(why)}
	case now.Forced:
		return ElectionResult{Record: now, Warning: warningUnconfirmed}, nil
	}
	return ElectionResult{Record: now}, nil
}

// checkSuccessor spares the producers a switchover that cannot succeed, because the chosen broker hangs or refuses our key. If the
// master does not answer either, the leader decides: this peer may have no way to the brokers.
func (h *Handlers) checkSuccessor(ctx context.Context, record *masters.Record, to int64) error {
	chosen, _ := record.Member(to)
	_, why := queryLogEnd(ctx, h.Brokers, memberOf(record, chosen), successorLimit)
	if why == nil {
		return nil
	}
	if h.notices.identify(ctx, masterOf(record)).Liveness() != brokerclient.Alive {
		return nil
	}
	return notMovedError{record, why}
}

// awaitSync waits until a broker is in sync again after a failed move, and reports whether there is time for another one.
func (h *Handlers) awaitSync(ctx context.Context, broker string, id int64) bool {
	if !queryAll(ctx, h.Raft, []string{broker})[0][id].Alive {
		return false
	}
	limit := resyncLimit
	if end, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(end)-moveTime)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, isInSync := h.await(ctx, broker, func(now *masters.Record) bool { return now != nil && now.IsInSync(id) })
	return isInSync && ctx.Err() == nil
}

// await waits until the record of a group, which can be nil, satisfies done. The result is false if ctx ends first.
func (h *Handlers) await(ctx context.Context, broker string, done func(*masters.Record) bool) (*masters.Record, bool) {
	for {
		if now := h.Store.State().MasterRecord(broker); done(now) {
			return now, true
		}
		if !wait.Sleep(ctx, movePoll) {
			return nil, false
		}
	}
}
