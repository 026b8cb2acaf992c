package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/util/wait"
	"namesrv/remoting/protocol"
)

// A broker that becomes master stops copying, and the old master then acknowledges messages alone. Therefore a live master steps
// down first. That proves nothing yet: stepping down closes the replication, and the broker acknowledges all messages that were
// waiting for their copy (GroupTransferService in RocketMQ 5.5). Only the ends of both logs show that the successor has them.

const (
	// stepDownLimit is how long the leader waits for the old master, which usually answers in 0.1 s. mqadmin waits 3 s.
	stepDownLimit  = 2 * time.Second
	successorLimit = time.Second // how long a peer waits for the chosen broker

	comparisons     = 5
	comparisonPause = 50 * time.Millisecond
)

// silentMasterError is the error of a switchover whose old master has left a request unanswered for stepDownLimit.
type silentMasterError struct{ error }

// finishSwitchover makes the live master of a group step down. It elects the chosen broker if that has all messages or the old
// master hangs, and otherwise the old master again. It returns false if no broker can become master.
//
// The winner is the only broker in sync afterwards, so no other could replace it. It must therefore have just shown that it runs.
func (t *electorTerm) finishSwitchover(ctx context.Context, record *masters.Record) bool {
	obstacle := t.stepDown(ctx, record)
	if obstacle == nil {
		obstacle = t.compareLogs(ctx, record)
	}
	known := queryAll(ctx, t.node, []string{record.Name})[0] // a broker may have died meanwhile, or left the sync state set
	now := t.tables.State().MasterRecord(record.Name)
	if now == nil || now.Switchover != record.Switchover {
		return true
	}
	now = withBuffers(now, known)
	_, refusal := decideElection(t.heartbeats.factsOf(now, known, electionRequest{id: now.Switchover.To, designated: true}))
	if obstacle == nil && refusal == nil {
		change := electionOf(now, known, now.Switchover.To)
		change.SteppedDown = true
		t.install(ctx, now, known, change)
		return true
	}
	hangs := errors.As(obstacle, new(silentMasterError)) && !known[now.Master].Beating
	hasLostMessages := now.Restarted && known[now.Master].End.Offset < now.Had[now.Master]
	if hangs || hasLostMessages || !t.heartbeats.isMasterAlive(ctx, t.notices.brokers, now, known) {
		t.fail("the old master did not confirm that it stepped down: messages may be lost", "broker", now.Name,
			"master", now.MasterAddr())
		return t.elect(ctx, now, known) // if no other broker runs either, the switchover stays for the next scan
	}
	if obstacle == nil {
		obstacle = fmt.Errorf("broker %d is gone, or no longer in sync", now.Switchover.To)
	}
	t.fail("canceled a master switch, because messages could have been lost", "broker", now.Name, "because", obstacle)
	change := electionOf(now, known, now.Master)
	change.Obstacle = obstacle.Error()
	t.install(ctx, now, known, change)
	return true
}

// stepDown tells the old master of a switchover that it is a slave, and returns nil if it accepts no more messages. Repeating the
// request does no harm.
func (t *electorTerm) stepDown(ctx context.Context, record *masters.Record) error {
	_, err := t.queryMaster(ctx, record, func(ctx context.Context) brokerclient.Result {
		deadline, _ := ctx.Deadline()
		firstHalf, cancel := context.WithTimeout(ctx, time.Until(deadline)/2) // a paused master must still get the notice
		defer cancel()
		if identity := t.notices.identify(firstHalf, masterOf(record)); identity.Outcome == brokerclient.OtherBroker {
			return identity
		}
		return t.notices.brokers.Send(ctx, masterOf(record), roleNotice(record.AfterSwitchover()))
	})
	if errors.As(err, new(silentMasterError)) && t.isSlave(ctx, record) {
		return nil
	}
	return err
}

// isSlave asks the old master for its role. A broker changes its role at once, but confirms this only after a registration that
// is under way. While one name server hangs, that takes up to 24 s, in which the broker cannot become master again either.
func (t *electorTerm) isSlave(ctx context.Context, record *masters.Record) bool {
	config := t.notices.brokers.Query(ctx, masterOf(record), protocol.GetBrokerConfig, queryTimeout)
	return config.Outcome == brokerclient.Responded && brokerclient.Settings(config.Response.Body).Get("brokerRole") == "SLAVE"
}

// compareLogs returns nil if the chosen broker has the whole log of the old master, which has stepped down. Both logs can still
// grow by messages that were on their way, so the old one must have the same end twice.
func (t *electorTerm) compareLogs(ctx context.Context, record *masters.Record) error {
	chosen, last := masterOf(record.AfterSwitchover()), protocol.LogEnd{Offset: -1}
	for i := 1; ; i++ {
		copied, why := queryLogEnd(ctx, t.notices.brokers, chosen, successorLimit)
		end, err := t.queryMasterLogEnd(ctx, record)
		if err := cmp.Or(err, why); err != nil {
			return err
		}
		// An in-sync slave may report an older epoch, because it records one only when it copies its first message.
		hasSameLog := record.IsInSync(record.Switchover.To) || copied.Epoch == end.Epoch
		if end == last && hasSameLog && copied.Offset >= end.Offset {
			return nil
		}
		if last = end; i == comparisons || !wait.Sleep(ctx, comparisonPause) {
			return fmt.Errorf("%s had not copied the last messages", chosen.Addr)
		}
	}
}

func (t *electorTerm) queryMasterLogEnd(ctx context.Context, record *masters.Record) (protocol.LogEnd, error) {
	result, err := t.queryMaster(ctx, record, func(ctx context.Context) brokerclient.Result {
		return t.notices.brokers.Query(ctx, masterOf(record), protocol.GetBrokerEpochCache, stepDownLimit)
	})
	if err != nil {
		return protocol.LogEnd{}, err
	}
	return logEndIn(result)
}

// queryMaster gives a request to the old master stepDownLimit. Without a response, it returns a silentMasterError when that time
// is over, even if the request failed at once. A master that hangs has then missed a heartbeat.
func (t *electorTerm) queryMaster(ctx context.Context, record *masters.Record, request func(context.Context) brokerclient.Result) (brokerclient.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, t.notices.brokers.Timeout(masterOf(record), stepDownLimit))
	defer cancel()
	result := request(ctx)
	if result.Liveness() == brokerclient.Absent {
		<-ctx.Done()
		return result, silentMasterError{result.Err()}
	}
	return result, result.Err()
}
