package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"namesrv/cluster"
	"namesrv/fsm/elections"
	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/peers"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// A broker that becomes master stops copying, and the old master then acknowledges messages alone. Therefore a master that is
// alive steps down first. The peer that gets the request only logs the plan. The leader does the rest, so that a leader
// that takes over in between runs the same code.

const (
	// stepDownLimit is how long the leader waits for the old master, which usually answers in 0.1 s. mqadmin waits 3 s.
	stepDownLimit = 2 * time.Second

	handoverPoll = 10 * time.Millisecond // time between two checks whether the leader has ended a handover
)

// Elected is the result of an election.
type Elected struct {
	*elections.Set
	// Warning is "", or says why acknowledged messages may have been lost.
	Warning string
}

const (
	warningUnconfirmed = "messages may have been lost: the old master did not confirm that it has stepped down. It did not answer within 2 s, or refuses our requests: the leader's log says which"
	warningUpgrade     = "messages may have been lost: the old master steps down first only when all peers run a version with feature level 4"
)

// handOver moves the role of a live master to another broker, and waits until that is done.
func (h *Handlers) handOver(ctx context.Context, set *elections.Set, known map[int64]Status, to int64) (Elected, error) {
	planned := set
	if set.Handover.To != to {
		var err error
		planned, err = h.update(ctx, set.Name, elections.Plan(electionOf(set, known, to)), func(now *elections.Set) bool {
			return now != nil && (now.Handover.To == to || now.MasterEpoch > set.MasterEpoch)
		})
		if errors.Is(err, cluster.ErrTooNew) {
			elected, err := h.electNow(ctx, set, known, to)
			return Elected{elected, warningUpgrade}, err
		}
		if err != nil {
			return Elected{}, err
		}
	}
	wake := &peerpb.Message{Kind: &peerpb.Message_Suspects{Suspects: &peerpb.Suspects{Brokers: []string{set.Name}}}}
	_ = peers.Ask(ctx, h.Group, "", wake, nil) // otherwise the leader finds the handover with its next scan
	return h.awaitHandover(ctx, planned, to)
}

// errOtherWinner ends a handover in which another broker has become master.
var errOtherWinner = errors.New("another broker was elected")

// awaitHandover waits until the leader has ended the handover in a record.
func (h *Handlers) awaitHandover(ctx context.Context, planned *elections.Set, to int64) (Elected, error) {
	poll := time.NewTicker(handoverPoll)
	defer poll.Stop()
	now := planned
	for ; now.IsHandingOver() && now.Handover == planned.Handover; now = h.Store.State().ElectionGroup(planned.Name) {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return Elected{}, fmt.Errorf("%w: the leader goes on with the change of the master", cluster.ErrUnknownOutcome)
		}
	}
	switch {
	case now == nil || now.Master != to:
		remark := fmt.Sprintf("Failed to elect a new master: broker %d of %s is gone or out of sync; see namesrv events for the result", to, planned.Name)
		return Elected{}, fmt.Errorf("%w: %w", errOtherWinner, &elections.Refusal{Code: protocol.ElectMasterFailed, Remark: remark})
	case now.Forced:
		return Elected{now, warningUnconfirmed}, nil
	}
	return Elected{Set: now}, nil
}

// finishHandover makes the live master of a group step down, and elects the next one. It returns false if no broker can
// become master.
func (l *leader) finishHandover(ctx context.Context, set *elections.Set) bool {
	steppedDown := l.stepDown(ctx, set)
	known := askAll(ctx, l.node, []string{set.Name})[0] // the chosen broker may have died meanwhile, or left the sync state set
	if steppedDown && !l.answers(ctx, set.AfterHandover().MasterAddr()) {
		delete(known, set.Handover.To) // it would be the only broker in sync, so no other could replace it
	}
	now := l.tables.State().ElectionGroup(set.Name)
	if now == nil || now.Handover != set.Handover {
		return true
	}
	return l.elect(ctx, now, known, steppedDown)
}

// answers reports whether a broker answers within about a second. One that hangs still counts as alive until its timeout.
func (l *leader) answers(ctx context.Context, addr string) bool {
	for range 3 {
		if _, err := askName(ctx, l.notices.brokers, addr); err == nil || errors.Is(err, remoting.ErrClientBusy) {
			return true
		}
	}
	return false
}

// stepDown tells the old master of a handover that it is a slave, and reports whether it has confirmed this. A broker answers
// the request when it accepts no more messages. Repeating the request does no harm.
func (l *leader) stepDown(ctx context.Context, set *elections.Set) bool {
	ctx, cancel := context.WithTimeout(ctx, stepDownLimit)
	defer cancel()
	if l.notices.isOtherGroup(ctx, set.MasterAddr(), set.Name) {
		return false
	}
	answer, err := l.notices.brokers.InvokeSync(ctx, set.MasterAddr(), roleNotice(set.AfterHandover()))
	if err == nil && answer.Code != protocol.Success {
		err = fmt.Errorf("code %d: %s", answer.Code, answer.Remark)
	}
	if err != nil {
		l.fail("the old master has not confirmed that it steps down: messages may be lost", "broker", set.Name, "master", set.MasterAddr(), "error", err)
	}
	return err == nil
}

// successor returns the broker that a handover has chosen. If that cannot become master any more, it returns the old master.
func successor(set *elections.Set, known map[int64]Status, unclean bool) (candidate, bool) {
	if !set.IsHandingOver() {
		return candidate{}, false
	}
	list := alive(set.Candidates(unclean), known)
	for _, id := range []int64{set.Handover.To, set.Master} {
		if at := slices.IndexFunc(list, func(c candidate) bool { return c.ID == id }); at >= 0 {
			return list[at], true
		}
	}
	return candidate{}, false
}
