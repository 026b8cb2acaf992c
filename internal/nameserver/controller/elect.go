package controller

import (
	"context"
	"errors"
	"strconv"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/util/clientwait"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// noBroker is the ID in an election request that specifies no broker, so that any broker may become master.
const noBroker = -1

// electionRequest describes who asks for an election, or whom an admin has chosen.
type electionRequest struct {
	id         int64 // the requesting broker, the admin's choice if designated is set, or noBroker
	designated bool  // the broker must become master, even if the current master is alive
}

// anyBroker is the request for elections that the leader starts itself.
var anyBroker = electionRequest{id: noBroker}

func (r electionRequest) isFromMaster(record *masters.Record) bool {
	return !r.designated && record.Master != 0 && r.id == record.Master
}

// isFromSuccessor reports whether the request comes from a different member at the master's address. That happens when
// the master restarts with an empty store and is assigned a new ID.
func (r electionRequest) isFromSuccessor(record *masters.Record) bool {
	return !r.designated && r.id != record.Master && hasMasterAddr(record, r.id)
}

func hasMasterAddr(record *masters.Record, id int64) bool {
	m, isMember := record.Member(id)
	return isMember && m.Addr == record.MasterAddr()
}

var errMasterStays error = &masters.Refusal{Code: protocol.MasterStillExists,
	Remark: "the present master is alive, so it stays master. To move the master, choose another broker"}

// electMaster handles CONTROLLER_ELECT_MASTER. A broker sends it when it knows of no master, and mqadmin sends it to
// move the master role to another broker.
func (h *Handlers) electMaster(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	r := electionRequest{id: noBroker, designated: req.ExtFields["designateElect"] == "true"}
	if _, given := req.Field("brokerId"); given {
		var err error
		if r.id, err = numberOf[int64](req, "brokerId"); err != nil {
			return newResponse(protocol.SystemError, err.Error(), nil)
		}
	}
	name := req.ExtFields["brokerName"]
	before := h.Store.State().MasterRecord(name)
	if _, known := before.Member(r.id); known && !r.designated {
		// The request proves that the broker is alive, even if its first heartbeat has not arrived yet.
		h.Heartbeats.alive(c, memberKey{before.Name, r.id}, nil)
		h.Heartbeats.awaitHeartbeat(ctx, before, r.id, len(h.Raft.ReplicaIDs()) > 0)
		ctx = clientwait.While(ctx, c.ClientIsThere) // a broker that abandoned its request may be master by now
	}
	elected, err := h.elect(ctx, name, r)
	record := elected.Record
	if r.designated {
		h.Audit("elect master", c, err, "broker", name, "id", r.id)
	}
	if mustWait := err != nil && !errors.Is(err, errMasterStays); mustWait && !r.designated && c.ClientIsThere() {
		h.Heartbeats.noteWait(memberKey{name, r.id})
	}
	switch {
	case errors.Is(err, errMasterStays):
		res := newResponse(protocol.MasterStillExists, err.Error(), masterFields(record))
		res.Body = protocol.AppendMasterStays(nil, record.InSync)
		return res
	case err != nil:
		return h.refused(asResponse(err, r), map[string]string{})
	}
	if !r.designated { // Audit has already logged an admin's election
		h.logChange(c, "elected a master at a broker's request", "broker", name, "master", record.MasterAddr(),
			"id", record.Master, "epoch", record.MasterEpoch, "connection", c.RemoteAddr())
	}
	res := newResponse(protocol.Success, elected.Warning, masterFields(record))
	members := make([]protocol.BrokerAddr, len(record.Members))
	for i, m := range record.Members {
		members[i] = protocol.BrokerAddr{ID: m.ID, Addr: m.Addr}
	}
	res.Body = protocol.AppendElected(nil, record.Cluster, record.Name, members, record.InSync)
	return res
}

// maxTries limits the attempts of one election that conflict with concurrent changes to the group's record.
const maxTries = 3

// attemptOutcome tells a retry loop how to proceed after one attempt.
type attemptOutcome int

const (
	attemptDone    attemptOutcome = iota // a master was elected
	attemptRetry                         // the attempt failed, but another one may succeed
	attemptRefused                       // the attempt was refused or failed, and its error is final
)

// Elect makes the broker with the given ID the master of its group on behalf of an admin, even if the current master is
// alive. If the switchover is canceled, Elect waits for the broker to catch up and retries, as long as ctx leaves time.
// If the election is not possible, the error wraps a [masters.Refusal].
func (h *Handlers) Elect(ctx context.Context, broker string, id int64) (ElectionResult, error) {
	h.await(ctx, broker, func(now *masters.Record) bool { // a newly started peer cannot tell if the master is running
		return now == nil || !h.Heartbeats.expectsMaster(now, h.Heartbeats.of(now))
	})
	for try := 1; ; try++ {
		elected, outcome, err := h.attemptMove(ctx, broker, id, try > 1)
		if outcome != attemptRetry || try == maxMoves {
			return elected, err
		}
		if mayRetry := h.awaitSync(ctx, broker, id) && clientwait.Is(ctx); !mayRetry {
			return elected, err
		}
	}
}

// attemptMove makes one attempt to elect an admin's choice. Only a canceled switchover is worth a retry.
func (h *Handlers) attemptMove(
	ctx context.Context, broker string, id int64, isRetry bool,
) (ElectionResult, attemptOutcome, error) {
	elected, err := h.elect(ctx, broker, electionRequest{id: id, designated: true})
	wonDirectly := err == nil && !elected.isPlanned
	wonWithoutSwitchover := wonDirectly || errors.Is(err, errMasterStays)
	isPermanent := errors.Is(err, brokerclient.ErrDenied) || errors.Is(err, errForced)
	switch {
	case isRetry && wonWithoutSwitchover: // the old master has died since the previous attempt
		return ElectionResult{Record: elected.Record, Warning: warningUnconfirmed}, attemptDone, nil
	case err == nil:
		return elected, attemptDone, nil
	case errors.As(err, new(notMovedError)) && !isPermanent:
		return elected, attemptRetry, err
	}
	return elected, attemptRefused, err
}

// elect elects a master for a broker group, and starts over if the group's record changes concurrently. If the current
// master keeps its role, elect returns the unchanged record and errMasterStays.
func (h *Handlers) elect(ctx context.Context, broker string, r electionRequest) (ElectionResult, error) {
	var elected ElectionResult
	for try := 1; ; try++ {
		if outcome, err := h.attemptElection(ctx, broker, r, &elected); outcome != attemptRetry || try == maxTries {
			return elected, err
		}
	}
}

// attemptElection reads the group's record, chooses a winner and commits the change. It updates elected in place, so
// fields that it does not set keep their values from the previous attempt.
func (h *Handlers) attemptElection(
	ctx context.Context, broker string, r electionRequest, elected *ElectionResult,
) (attemptOutcome, error) {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return attemptRefused, err
	}
	record := state.MasterRecord(broker)
	if record == nil {
		return attemptRefused, &masters.Refusal{Code: protocol.BrokerNeedsRegistration, Remark: "Broker hasn't been registered"}
	}
	known := h.queryAbout(ctx, record, r)
	if r.isFromMaster(record) && showsStart(withBuffers(record, known), known) {
		if record, err = h.noteStart(ctx, record); err != nil {
			return attemptRefused, err
		}
	}
	record = withBuffers(record, known)
	winner, err := h.choose(ctx, record, known, r)
	if err != nil {
		*elected = ElectionResult{Record: record}
		return attemptRefused, err
	}
	isMove := r.designated && !lacksRole(record, known) && h.Heartbeats.isMasterAlive(ctx, h.Brokers, record, known)
	if isMove {
		*elected, err = h.switchOver(ctx, record, known, winner)
		elected.isPlanned = true
	} else {
		elected.Record, err = h.electNow(ctx, record, known, winner)
		if r.designated {
			elected.Warning = warningAbout(record, known, winner)
		}
	}
	switch isConflict := errors.As(err, new(*masters.Refusal)) && !errors.As(err, new(notMovedError)); {
	case err == nil:
		return attemptDone, nil
	case isConflict: // the record has changed since it was read
		return attemptRetry, err
	}
	return attemptRefused, err
}

// warningAbout returns a warning if an admin's choice may lose messages, or "". record predates the election.
func warningAbout(record *masters.Record, known map[int64]BrokerStatus, winner int64) string {
	e := newElection(electionFacts{record: record, known: known})
	switch {
	case len(e.holdersBeyond(e.member(winner).trusted)) > 0:
		return warningShorterLog
	case record.IsInSwitchover() && winner != record.Master:
		return warningUnconfirmed
	}
	return ""
}

// queryAbout returns the status of a group's brokers, merged from all voters. A master's own request must leave time to
// commit: that master counts as alive, so it cannot rely on the leader's scan to run the election instead.
func (h *Handlers) queryAbout(ctx context.Context, record *masters.Record, r electionRequest) map[int64]BrokerStatus {
	if r.isFromMaster(record) {
		var cancel context.CancelFunc
		ctx, cancel = leaveTimeToCommit(ctx)
		defer cancel()
	}
	return queryAll(ctx, h.Raft, []string{record.Name})[0]
}

// electNow commits the election without a switchover, and notifies the group's brokers.
func (h *Handlers) electNow(
	ctx context.Context, record *masters.Record, known map[int64]BrokerStatus, winner int64,
) (*masters.Record, error) {
	elected, err := h.update(ctx, record.Name, electionOf(record, known, winner), func(now *masters.Record) bool {
		return now != nil && now.Master == winner && now.MasterEpoch > record.MasterEpoch
	})
	if err == nil {
		h.notices.send(elected, known, record.Master)
	}
	return elected, err
}

// checkRequest returns an error if a request must not trigger an election, for example because the master is alive.
func (h *Handlers) checkRequest(
	ctx context.Context, record *masters.Record, known map[int64]BrokerStatus, r electionRequest,
) error {
	_, isMember := record.Member(r.id)
	namesMaster := r.designated && r.id == record.Master && !record.IsInSwitchover()
	switch {
	case r.id != noBroker && !isMember && !r.designated:
		return &masters.Refusal{Code: protocol.BrokerNeedsRegistration,
			Remark: record.Name + " has no broker with id " + strconv.FormatInt(r.id, 10)}
	case r.isFromSuccessor(record) && h.Heartbeats.hasMaster(record, known):
		// errMasterStays would tell the broker to replicate from its own address.
		return refuseElection("the master of " + record.Name + " has the same address, and has not timed out yet")
	case record.Restarted && !r.designated:
		return h.checkRestart(ctx, record, known)
	case lacksRole(record, known): // the master has restarted, so an election is needed
	case h.Heartbeats.expectsMaster(record, known): // the master may be down, and come back with a shorter log
		return refuseElection("the peers have just started, and the master of " + record.Name + " has sent no heartbeat yet")
	case namesMaster && h.Heartbeats.hasMaster(record, known),
		!r.designated && mayBeFollowed(record, h.Heartbeats.withProbe(ctx, h.Brokers, record, known)):
		return errMasterStays
	case !r.designated && record.Inherited:
		return refuseElection("Failed to elect a new master: the longest log wins once all brokers have had time to report")
	}
	return nil
}

// choose returns the ID of the broker that should become master. It refreshes the reported log ends in known.
func (h *Handlers) choose(
	ctx context.Context, record *masters.Record, known map[int64]BrokerStatus, r electionRequest,
) (int64, error) {
	if err := h.checkRequest(ctx, record, known, r); err != nil {
		return 0, err
	}
	f := h.Heartbeats.factsOf(record, known, r)
	f.queryLogEnds(ctx, h.Brokers)
	winner, err := decideElection(f)
	sender, isMember := record.Member(r.id)
	switch {
	case newElection(f).hasOutsideMaster() && isMember:
		h.noteEarlySlave(ctx, record.Name, sender.Addr, f.routed)
	case err == nil && winner == record.Master && !record.Restarted && !r.designated:
		return 0, refuseElection("the master of " + record.Name + " is starting")
	}
	return winner, err
}

// asResponse translates the refusal of a request without a broker ID to the code that the Apache controller returns.
func asResponse(err error, r electionRequest) error {
	var refusal *masters.Refusal
	if r.id == noBroker && errors.As(err, &refusal) && refusal.Code == protocol.ElectMasterFailed {
		return &masters.Refusal{Code: protocol.MasterNotAvailable, Remark: refusal.Remark}
	}
	return err
}
