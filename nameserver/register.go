package nameserver

import (
	"context"
	"errors"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/loglimit"
	"namesrv/nameserver/controller"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// registrationHandlers handles everything that brokers send about themselves: registrations, heartbeats and
// unregistrations.
type registrationHandlers struct {
	*store
	admission *admission
	sessions  *Sessions
	elections *controller.Handlers
	decoder   *registrationDecoder
	previews  limiter // limits the running calls of preview
	costly    limiter // limits small registrations that affect thousands of topics, see admitCostly
	conflicts conflictLog
	refusals  loglimit.PerClient   // limits the log lines about refused registrations
	changes   loglimit.PerClient   // limits the log lines about changed registrations
	extra     loglimit.EachSubject // allows further lines, see changeLog
	more      loglimit.EachSubject // limits the log lines which say that other lines were left out
	log       hclog.Logger
	hashSeed  maphash.Seed // seed for the hashes of requests
	orderList sharedBody   // encoded configuration of ordered topics, for the answers to registrations

	logged, unchanged, refused atomic.Uint64 // number of registrations by outcome; Collectors explains them
}

func newRegistrationHandlers(data *store, a *admission, sessions *Sessions, elections *controller.Handlers, logger hclog.Logger) *registrationHandlers {
	return &registrationHandlers{
		store: data, admission: a, sessions: sessions, elections: elections, decoder: newRegistrationDecoder(data.tables), log: logger, hashSeed: maphash.MakeSeed(),
		previews: limiter{slots: make(chan struct{}, maxPreviews), queue: maxWaitingPreviews}, costly: newLimiter(maxCostly),
	}
}

// register answers REGISTER_BROKER.
func (h *registrationHandlers) register(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	limit := registrationLimit
	if req.Version < protocol.V5_0_0 {
		limit = oldRegistrationLimit
	}
	if h.admission.isLate(limit) {
		return failure(remarkStale)
	}
	ctx, cancel := context.WithDeadline(ctx, c.OrderedArrival().Add(limit))
	defer cancel()
	if ctx.Err() != nil {
		return failureOf(errBusy)
	}
	r, err := h.newRegistration(ctx, c, req)
	if r != nil {
		defer func() { r.release() }() // r.release must be read when this function returns, because decoding the body replaces it
	}
	if err != nil {
		h.refuse(c, req, err.Error())
		if errors.Is(err, protocol.ErrCRC) {
			return withExtFields(failure(err.Error()))
		}
		return failure(err.Error()) // the Apache name server throws an exception here, so its answer has no extFields object
	}
	outcome, err := h.registerBroker(ctx, r)
	if err != nil {
		return failureOf(err)
	}
	if outcome.Refused != "" {
		h.refuse(c, req, outcome.Refused)
		return withExtFields(failure(outcome.Refused))
	}
	if outcome.Conflict {
		h.sessions.detach(r.who.key(), c.ID())
	} else {
		h.sessions.recordRegistration(r.who.key(), c, req.Version)
	}
	return h.registerAnswer(r.who, outcome.Conflict)
}

// refuse counts and logs a refused registration.
func (h *registrationHandlers) refuse(c *remoting.Conn, req *protocol.Command, remark string) {
	h.refused.Add(1)
	f := req.ExtFields
	broker, addr := history.Cut(f["brokerName"], maxEcho), history.Cut(f["brokerAddr"], maxEcho)
	if h.refusals.Allow(c.Host(), broker+" "+addr+" "+remark) {
		h.log.Warn("registration refused", "broker", broker, "address", addr, "connection", c.RemoteAddr(), "because", remark)
	}
}

// registerBroker replicates a registration only if it changes the tables. Most do not: brokers send the same registration
// every 30 s. The comparison uses State.Register, the same function that applies a registration from the log.
func (h *registrationHandlers) registerBroker(ctx context.Context, r *registration) (fsm.RegisterOutcome, error) {
	release, err := h.admitCostly(ctx, r)
	if err != nil {
		return fsm.RegisterOutcome{Refused: err.Error()}, nil
	}
	defer release()
	key := r.who.key()
	if live := h.tables.State().LiveByKey(key); live != nil && r.hasNewVersion(live) {
		return h.logRegistration(ctx, r) // skips the read index, because the registration needs a Raft log entry anyway
	}
	expiring, err := h.group.ReadIndex(ctx, key)
	withoutLeader := errors.Is(err, cluster.ErrNoLeader)
	if err != nil && (!withoutLeader || h.withoutLeader == AnswerNothing || !h.group.HasLastKnownState()) {
		return fsm.RegisterOutcome{}, err
	}
	live := h.tables.State().LiveByKey(key)
	outcome, derr := h.compare(ctx, r, live)
	changes := outcome.Changed || outcome.Conflict || expiring || live == nil
	switch {
	case expiring && live != nil && errors.Is(derr, errBusy) && r.reg != nil:
		return h.logRegistration(ctx, r) // only a log entry keeps the broker in the routes, whatever the comparison would say
	case derr != nil:
		return fsm.RegisterOutcome{Refused: derr.Error()}, nil
	case withoutLeader && (outcome.Changed || outcome.Conflict || outcome.Refused != ""):
		return outcome, err
	case withoutLeader || outcome.Refused != "":
		return outcome, nil
	case changes:
		return h.logRegistration(ctx, r)
	}
	h.unchanged.Add(1)
	return outcome, nil
}

// logRegistration writes a registration to the Raft log.
func (h *registrationHandlers) logRegistration(ctx context.Context, r *registration) (fsm.RegisterOutcome, error) {
	if err := r.decode(ctx); err != nil {
		return fsm.RegisterOutcome{Refused: err.Error()}, nil
	}
	switch wrong, err := h.elections.Contradicts(ctx, r.reg); {
	case err != nil:
		return fsm.RegisterOutcome{}, err
	case wrong:
		return h.ignoreOtherMaster(r), nil
	}
	key := r.who.key()
	what, before := "broker registered", rivalsOf(h.tables.State(), r.who)
	if before.sameAddr != nil && before.sameAddr.Cluster == r.who.cluster {
		what = "a broker's registration changed"
	}
	isDone := func(*fsm.State) bool {
		again := *r.reg
		again.Request = 0 // 0 tells State.Register that this is not a repeated request of the broker
		out, st, err := h.preview(ctx, &again)
		return err == nil && !out.Changed && !out.Conflict && out.Refused == "" && st.LiveByKey(key) != nil
	}
	res, err := h.proposeRegistration(ctx, r.reg, isDone)
	log := h.changeLog(r.from, r.who.broker)
	logChange := func(level hclog.Level, what string, more ...any) {
		log(level, what, append([]any{"broker", r.who.broker, "cluster", r.who.cluster, "id", r.who.id, "address", r.who.addr}, more...)...)
	}
	if res.Unknown {
		logChange(hclog.Info, "a registration may have changed the routes")
	}
	if err != nil {
		return fsm.RegisterOutcome{}, err
	}
	h.logged.Add(1)
	if res.Code != protocol.Success {
		return fsm.RegisterOutcome{Refused: res.Remark}, nil
	}
	h.warnOfConflicts(before, r, res)
	if res.Changed && !res.Conflict {
		logChange(hclog.Info, what, "topics", len(r.reg.Topics))
	}
	if res.Changed && res.Conflict {
		logChange(hclog.Warn, "broker removed, because it registered with the id of another broker")
	}
	return fsm.RegisterOutcome{Conflict: res.Conflict, Changed: res.Changed}, nil
}

// slowTopics is how many topics a registration may affect before it counts as slow to apply. These can be changed, static,
// stored or lost topics. Slow registrations are replicated one after another, see awaitTurn.
const slowTopics = 1000

func hasManyTopics(state *fsm.State, broker string) bool {
	return state.TopicsAt(broker) > slowTopics || len(state.Lost(broker)) > slowTopics
}

// Limits of admitCostly.
const (
	maxCostly    = 2               // registrations that run at the same time
	costlyLimit  = 5 * time.Second // time after its arrival in which a registration must be admitted
	maxPipelined = 10              // requests that may wait behind a refused registration; a broker registers with at most 10 threads
)

// admitCostly limits small registrations that can affect thousands of stored topics. Most of a flood of them is refused
// here, before it occupies all workers by waiting for read indexes and previews. The decoder does the same for large
// registrations. The caller must call release when the registration is done.
func (h *registrationHandlers) admitCostly(ctx context.Context, r *registration) (release func(), err error) {
	if len(r.req.Body) > quickBody || !hasManyTopics(h.State(), r.who.broker) || r.isKnownUnchanged(h.State()) {
		return noRelease, nil
	}
	if err := r.decode(ctx); err != nil {
		return noRelease, err
	}
	if len(r.reg.Topics) > slowTopics || !h.State().NeedsAllTopics(r.reg) {
		return noRelease, nil
	}
	ctx, cancel := context.WithDeadline(ctx, r.from.OrderedArrival().Add(costlyLimit))
	defer cancel()
	isFlood := func() bool { return r.from.OrderedWaiting() > maxPipelined }
	if ctx.Err() == nil || !isFlood() { // a real broker may still take a free slot if other requests have delayed it
		if release, err := h.costly.acquire(ctx); err == nil {
			return release, nil
		}
	}
	if isFlood() {
		_ = r.from.Close() // refusing a million requests one by one takes so much CPU time that the peers lose their leader
	}
	return noRelease, errBusy
}

// proposeRegistration writes a registration to the Raft log, without the topics that it does not change.
func (h *registrationHandlers) proposeRegistration(ctx context.Context, r *fsm.Registration, isDone func(*fsm.State) bool) (fsm.Result, error) {
	difference := func() *fsm.Registration {
		applied := h.group.Applied() // read the index before the tables, so that they include all log entries up to it
		return h.tables.State().Difference(r, applied)
	}
	changes := difference()
	slow := len(changes.Topics)+len(changes.Mappings) > slowTopics
	if changes.Compared == 0 { // the registration can change all topics of the broker, for example if it shows that the broker has lost its files
		slow = slow || hasManyTopics(h.State(), r.Broker)
	}
	if slow {
		release, err := h.awaitTurn(ctx)
		if err != nil {
			return fsm.Result{}, err
		}
		defer release()
		changes = difference()
	}
	res, err := h.Change(ctx, fsm.EncodeRegister(changes), isDone)
	if err == nil && res.Remark == fsm.RemarkOutdated {
		// Usually, another peer has just logged its copy of the same registration, and the new difference is empty.
		res, err = h.Change(ctx, fsm.EncodeRegister(difference()), isDone)
	}
	if err == nil && res.Remark == fsm.RemarkOutdated {
		res, err = h.Change(ctx, fsm.EncodeRegister(r), isDone)
	}
	return res, err
}

// changeLog logs that a client has changed the registration of a broker.
type changeLog func(level hclog.Level, what string, fields ...any)

// changeLog returns a function that logs a client's changes to a broker group.
//
// Each pair of a client and a group gets at least one line a minute. These lines have no total limit, because an attacker could
// use it up with harmless changes and so hide a harmful one. Further lines are limited, and one line says when others are left out.
func (h *registrationHandlers) changeLog(c *remoting.Conn, broker string) changeLog {
	return func(level hclog.Level, what string, fields ...any) {
		switch {
		case h.changes.Allow(c.Host(), subjectOf(what, fields)), h.extra.Allow(c.Host() + " " + broker):
			h.log.Log(level, what, append(shortened(fields), "index", h.group.Applied(), "connection", c.RemoteAddr())...)
		case h.more.Allow(c.Host()):
			h.log.Info("a client often changes registrations: not every change is logged", "connection", c.RemoteAddr(), "broker", history.Cut(broker, maxEcho))
		}
	}
}

// maxOrderList is the maximum size of the configuration of ordered topics in an answer, in bytes. A larger one does not fit
// into a frame, and the broker would get no answer at all.
const maxOrderList = protocol.MaxFrame - 64<<10

// registerAnswer returns the answer to a registration. A slave gets the address of its master, and every broker gets
// the configuration of ordered topics.
func (h *registrationHandlers) registerAnswer(who brokerID, conflict bool) *protocol.Command {
	state := h.tables.State()
	c := withExtFields(protocol.NewResponse(protocol.Success, ""))
	if addr, ha, ok := state.Master(who.cluster, who.broker, who.addr, who.id); ok && !conflict {
		c.ExtFields["masterAddr"], c.ExtFields["haServerAddr"] = addr, ha
	}
	if state.Options().ReturnOrderTopicConfigToBroker && state.Namespace(fsm.OrderNamespace) != nil {
		if body := h.orderList.namespace(h.tables, fsm.OrderNamespace); len(body) <= maxOrderList {
			c.Body = body
		}
	}
	return c
}
