package controller

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/internal/panics"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

const (
	// maxOthers is the maximum number of heartbeats in the queue for Handlers.Run. Each can take 3 kB.
	maxOthers = 256

	// maxOthersOfHost is how many heartbeats from one host may wait for Handlers.Run. Without this limit, a client that
	// sends heartbeats for thousands of unknown broker groups would delay those of real brokers.
	maxOthersOfHost = 8
)

const joinTimeout = 3 * time.Second

// sender is a broker that has sent a heartbeat or registers. It already has an id, but perhaps from another controller.
type sender struct {
	cluster, broker string
	id              int64
	addr            string
	origin
	remote string // address of the client, for logs
}

// Run does the slow part of handling heartbeats: it changes the tables, and tells brokers who is master. The method
// Heard cannot do this, because it must not block. Run returns when ctx ends.
//
// Run stores new addresses of brokers. It also adds brokers that are missing in the tables, because they have used
// another controller before. A running broker registers at this controller only if the controller does not know its
// group. Once the first broker of such a group is added, the others no longer register, so Run must add them.
//
// Run also sends a notice to each broker that had counted as dead and now sends heartbeats again. The notice says who
// is master now. Such a broker can be a former master whose process was paused. Without the notice, it would still
// accept messages as master, and these would be lost.
func (h *Handlers) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case who := <-h.Heartbeats.others:
			h.Heartbeats.dequeued(who.host)
			_ = panics.Catch(h.Logger, "handle a heartbeat", func() { h.welcome(ctx, who) })
		}
	}
}

func (h *Handlers) welcome(ctx context.Context, who sender) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	if set, err := h.join(ctx, who); err == nil && set.Master != 0 && set.Master != who.id {
		h.notices.send(set, nil, who.id)
	}
}

// join stores the address of a broker that already has an id, and returns the record of its group.
func (h *Handlers) join(ctx context.Context, who sender) (*elections.Set, error) {
	state, err := h.Store.Current(ctx)
	if err != nil {
		return nil, err
	}
	before := state.Replicas(who.broker)
	change := elections.Join{Cluster: who.cluster, ID: who.id, Addr: who.addr, Host: who.host}
	if before == nil {
		change.FirstEpoch = firstEpoch(time.Now())
		if change.MasterEpoch, err = masterEpoch(state, who); err != nil {
			return nil, err
		}
	}
	m, known := before.Member(who.id)
	change.From = cmp.Or(m.Addr, who.addr)
	if known && m.Addr != who.addr {
		if change.Same, err = h.checkMove(ctx, before, m, who); err != nil {
			return nil, err
		}
	}
	set, err := h.update(ctx, who.broker, change, func(set *elections.Set) bool {
		m, _ := set.Member(who.id)
		return m.Addr == who.addr
	})
	if err != nil {
		return nil, err
	}
	h.Heartbeats.alive(who.origin, member{set.Name, who.id}, nil)
	switch {
	case !known:
		h.logChange(who.origin, "a broker keeps its id from another controller", "broker", who.broker, "id", who.id, "address", who.addr, "master", set.Master, "epoch", set.MasterEpoch, "connection", who.remote)
	case m.Addr != who.addr:
		h.logChange(who.origin, "a broker has another address", "broker", who.broker, "id", who.id, "address", who.addr, "before", m.Addr, "connection", who.remote)
	}
	return set, nil
}

// checkMove decides whether the broker m may register with another address. While a broker restarts, any client can
// pretend to be this broker at another address, and could then become master. Therefore a broker that returns with
// another IP address does not count as in sync any more, and must copy all messages again.
//
// There is an exception if no other broker in sync is alive, because the group would then have no master. In this case,
// the broker stays in sync, but can use the new address only when it has been dead for reserveTime.
//
// The result is true if the broker stays in sync.
func (h *Handlers) checkMove(ctx context.Context, set *elections.Set, m elections.Member, who sender) (same bool, err error) {
	refuse := func(why string) (bool, error) {
		return false, &elections.Refusal{Code: protocol.BrokerIDInvalid, Remark: fmt.Sprintf("broker %d of %s cannot be at %s: %s", m.ID, set.Name, who.addr, why)}
	}
	known := askAll(ctx, h.Group, []string{set.Name})[0]
	switch {
	case hasReturned(h.Heartbeats.tables.State(), set, m, who):
		return false, nil
	case known[m.ID].Alive,
		m.ID == set.Master && (h.Heartbeats.hasMaster(set, known) || h.Heartbeats.masterAnswers(ctx, h.Brokers, set)): // a new address would cost the master its role
		return refuse("it is alive at " + m.Addr)
	case protocol.IsAt(m.Addr, who.host):
		return true, nil
	case !set.IsInSync(m.ID) || len(alive(set.Candidates(false), known)) > 0:
		return false, nil
	case h.Heartbeats.isReserved(member{set.Name, m.ID}):
		return refuse(fmt.Sprintf("it can still return to %s; try again %v after its end", m.Addr, reserveTime))
	}
	return true, nil
}

// hasReturned reports whether the sender may take its id back from the client that holds it now. The sender must have
// the first address of the id, or be registered with the id at the name server, and must connect from the matching
// host. A holder that is in sync keeps the id, because it has every acknowledged message.
func hasReturned(state *fsm.State, set *elections.Set, m elections.Member, who sender) bool {
	l := state.Live(set.Cluster, set.Name, who.addr)
	isRegistered := l != nil && l.ID == m.ID && l.IsFrom(who.host)
	isFirst := who.addr == m.FirstAddr() && protocol.IsAt(who.addr, who.host)
	return (isRegistered || isFirst) && !set.IsInSync(m.ID)
}

// checkRegistered returns an error if a master reports a slave as newly in sync, but the member with this id is not
// registered at the name server with the same id. The report contains only ids. If a client has taken the id of a running
// slave, it would otherwise count as in sync, and could become master.
//
// The master repeats a refused report, and meanwhile waits for this slave before it acknowledges a message.
func checkRegistered(state *fsm.State, set *elections.Set, inSync []int64) error {
	for _, id := range inSync {
		if !set.IsInSync(id) && lacksRegistration(state, set, id) {
			return &elections.Refusal{Code: protocol.InvalidReplicas, Remark: fmt.Sprintf("broker %d of %s has not registered at the name server", id, set.Name)}
		}
	}
	return nil
}

// lacksRegistration reports whether a member is not registered as a slave, although other brokers of its group are
// registered. A group without any registration may use other name servers.
func lacksRegistration(state *fsm.State, set *elections.Set, id int64) bool {
	m, _ := set.Member(id)
	l := state.Live(set.Cluster, set.Name, m.Addr)
	return state.Broker(set.Name) != nil && (l == nil || l.ID != id)
}

// checkClaim returns an error if a host wants to create a broker group at this controller, but another host has
// registered brokers with this name at the name server. Those brokers use another controller, or none. Without this
// check, any client could make this controller elect a master for them. A master that another controller has elected is
// protected against its own host, too, because many clients can share the address of a load balancer.
func checkClaim(state *fsm.State, broker, host string) error {
	g := state.Broker(broker)
	if g == nil || state.Replicas(broker) != nil {
		return nil
	}
	for l := range state.LivesOf(g) {
		if isElected := l.ID == 0 && l.DataVersion.StateVersion > 0; isElected || !l.IsFrom(host) {
			return &elections.Refusal{Code: protocol.BrokerIDInvalid, Remark: "the broker name " + broker + " is in use at " + l.Addr + "; stop that broker first, or choose another name"}
		}
	}
	return nil
}

// masterEpoch is called when a broker is added whose group this controller does not know yet. The group may have used
// another controller. If the broker is registered at the name server as master, masterEpoch returns the epoch in which
// the other controller has elected it. The result is 0 if no master is registered, or if its epoch is too high to be
// real.
//
// If another broker is registered as master, masterEpoch returns an error, because the master must be added to the
// group first. Groups that use no controller are therefore never added, because their masters send no heartbeats to a
// controller. Without a master, any registered broker of the group can be the first. A client that has not registered
// cannot, because it could then become master and keep the real one out of the routes.
func masterEpoch(state *fsm.State, who sender) (int32, error) {
	g := state.Broker(who.broker)
	if g == nil {
		return 0, nil
	}
	refuse := func(first string) (int32, error) {
		return 0, &elections.Refusal{Code: protocol.BrokerNeedsRegistration, Remark: who.broker + " is unknown until " + first + " has sent a heartbeat"}
	}
	own := state.Live(who.cluster, who.broker, who.addr)
	isRegistered := own != nil && own.IsFrom(who.host)
	addr, _ := g.Addr(0)
	switch master := state.LiveOf(g, addr); {
	case master == nil || master.DataVersion.StateVersion > elections.MaxForeignEpoch:
		if !isRegistered {
			return refuse("one of its registered brokers")
		}
		return 0, nil
	case master != own || !isRegistered:
		return refuse("its master " + master.Addr)
	}
	return int32(max(own.DataVersion.StateVersion, 0)), nil
}

// Contradicts reports whether to refuse a registration which says that another controller has elected the broker as
// master. Any client can send such a registration to replace the master that this controller has elected. It is refused
// in three cases:
//
//   - The elected master is another broker, and is alive.
//   - The broker is not known to have every acknowledged message.
//   - The registration does not come from the host of the broker.
func (h *Handlers) Contradicts(ctx context.Context, c *remoting.Conn, r *fsm.Registration) (bool, error) {
	if !h.Store.State().IsElectedElsewhere(r) {
		return false, nil
	}
	state, err := h.Store.Current(ctx) // this peer's tables may not show yet that this controller has elected the broker
	if err != nil || !state.IsElectedElsewhere(r) || !usesThisController(state, r, c.Host()) {
		return false, err
	}
	set := state.Replicas(r.Broker)
	candidates := set.Candidates(state.Options().EnableElectUncleanMaster)
	at := slices.IndexFunc(candidates, func(m elections.Member) bool { return m.Addr == r.Addr })
	if at < 0 || h.Heartbeats.isForeign(c.Host(), member{set.Name, candidates[at].ID}) {
		return true, nil
	}
	return set.MasterAddr() != r.Addr && h.Heartbeats.hasMaster(set, askAll(ctx, h.Group, []string{set.Name})[0]), nil
}

// usesThisController reports whether the sender of a registration, or a registered broker of its group, has used this
// controller. If not, any client can have created the controller's record of the group.
func usesThisController(state *fsm.State, r *fsm.Registration, host string) bool {
	set := state.Replicas(r.Broker).WithVerified(func(m elections.Member) bool { return m.Addr == r.Addr && m.PendingHost == host })
	isVerified := func(a protocol.BrokerAddr) bool { return set.HasVerified(a.Addr) }
	g := state.Broker(r.Broker)
	return set.HasVerified(r.Addr) || g != nil && slices.ContainsFunc(g.Addrs, isVerified)
}

// firstEpoch returns the epoch with which a new group starts: the number of seconds since 2020. Brokers ignore a master
// whose epoch is lower than one that they know. They may know epochs from another controller, but these are lower,
// because other controllers count elections from 0.
func firstEpoch(now time.Time) int32 {
	return int32(now.Unix() - time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC).Unix())
}
