package register

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/util/loglimit"
	"namesrv/remoting"
)

// conflictLog counts and logs registrations that replace the registration of another broker, or claim its id, although
// that broker seems to be alive. Such registrations are accepted, as on the
// Apache name server. The log contains the address of the sender.
type conflictLog struct {
	// Numbers of registrations, in this order: those that took a broker id from another address that seems to be alive,
	// and those that claimed a broker id, but did not get it.
	Taken, Ignored atomic.Uint64

	warnings loglimit.Limit
	disputes idConflicts
}

// replacedBrokers are the stored registrations that a new registration can replace. A request keeps only these while it waits,
// because a whole version of the tables can take hundreds of megabytes.
type replacedBrokers struct {
	sameID   *fsm.RegisteredBroker // has the same broker id, but another address; can be nil
	sameAddr *fsm.RegisteredBroker // has the same address, possibly in another cluster; can be nil
}

func rivalsOf(st *fsm.State, who brokerID) (found replacedBrokers) {
	group := st.BrokerGroup(who.broker)
	if group == nil {
		return found
	}
	if holder, held := group.Addr(who.id); held && holder != who.addr {
		found.sameID = st.RegisteredIn(group, holder)
	}
	found.sameAddr = st.RegisteredIn(group, who.addr)
	return found
}

// warnOfConflicts logs a warning in two cases: a registration claims the broker id of another live broker, or it
// changes the registration of a broker that has another open connection.
func (h *Handlers) warnOfConflicts(before replacedBrokers, r *registration, res fsm.Result) {
	h.warnOfSameID(before.sameID, r, res)
	old := before.sameAddr
	if old == nil || !res.Changed {
		return
	}
	others := h.sessions.OtherClients(keyOf(old), r.from.ID())
	if len(others) > 0 {
		log := h.Conflicts.warnings.For(h.log, "address "+r.who.addr+" "+r.from.RemoteAddr())
		log.Warn("a broker's registration was changed while another connection registers the same address", append(liveness.BrokerFields(old),
			"connection", r.from.RemoteAddr(), "others", others)...)
	}
}

// warnOfSameID logs a warning if a broker registers with the id of another broker address that seems to be alive.
func (h *Handlers) warnOfSameID(holder *fsm.RegisteredBroker, r *registration, res fsm.Result) {
	if holder == nil || h.sessions.HasClosed(keyOf(holder)) {
		return
	}
	outcome, count := "the new address has taken over the ID", &h.Conflicts.Taken
	if res.Conflict {
		outcome, count = "the registration was ignored, because the other address has a higher state version",
			&h.Conflicts.Ignored
	}
	count.Add(1)
	if !res.Conflict && r.reg.DataVersion.StateVersion == 0 && r.who.id >= 0 { // elected masters take turns on purpose, and DLedger candidates share the ID -1
		h.Conflicts.disputes.note(r.who, holder.Addr, time.Now())
	}
	log := h.Conflicts.warnings.For(h.log, "id "+r.who.addr+" "+holder.Addr)
	log.Warn("two live addresses claim one broker id: to remove the wrong one, run namesrv broker evict ADDRESS",
		"broker", r.who.broker,
		"cluster", r.who.cluster, "id", r.who.id, "address", r.who.addr, "connection", r.from.RemoteAddr(), "other", holder.Addr, "outcome", outcome)
}

// ignoreOtherMaster logs and counts a registration that has no effect, because the broker claims to be master, but the
// controller of this cluster does not accept it as master. See [controller.DecideRole].
func (h *Handlers) ignoreOtherMaster(r *registration) fsm.RegisterOutcome {
	h.Conflicts.Ignored.Add(1)
	log := h.Conflicts.warnings.For(h.log, "master "+r.who.broker+" "+r.who.addr)
	log.Warn("ignored a broker's registration as master: the controller has elected another broker",
		"broker", r.who.broker, "address", r.who.addr, "epoch", r.reg.DataVersion.StateVersion, "connection", r.from.RemoteAddr())
	return fsm.RegisterOutcome{Conflict: true}
}

// LogDisconnected logs that brokers have closed their last connection to this peer. The log line contains the address
// of the client, because it can be another program that has registered in the name of the broker.
func (h *Handlers) LogDisconnected(c *remoting.Conn, keys []string) {
	state := h.Tables.Overlay.State()
	for _, key := range keys {
		if l := state.RegisteredByKey(key); l != nil {
			h.logChange(c, hclog.Info, "a broker has closed its last connection to this peer", liveness.BrokerFields(l)...)
		}
	}
}

func keyOf(l *fsm.RegisteredBroker) string { return fsm.Key(l.Cluster, l.Broker, l.Addr) }
