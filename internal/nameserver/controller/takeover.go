package controller

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/util/panics"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// maxOthers is the maximum number of heartbeats in the queue for Handlers.Run. Each can take 3 kB.
const maxOthers = 256

// sender is a broker that has sent a heartbeat or registers. It already has an id, but perhaps from another controller.
type sender struct {
	cluster, broker string
	id              int64
	addr            string
	conn            *remoting.Conn
	sign            *heartbeatData // content of a heartbeat that Heartbeats has not recorded yet, or nil
}

// Run does the slow part of handling heartbeats: it changes the tables, and tells brokers who is master.
// Heartbeats.Seen cannot do this, because it must not block. Run returns when ctx ends.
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
			_ = panics.Catch(h.Logger, "handle a heartbeat", func() { h.welcome(ctx, who) })
		}
	}
}

func (h *Handlers) welcome(ctx context.Context, who sender) {
	ctx, cancel := context.WithTimeout(ctx, peerrpc.Timeout(h.Raft.RoundTrip()))
	defer cancel()
	record, err := h.join(ctx, who)
	if err != nil || record.Master == 0 || record.Master == who.id {
		return
	}
	if mayBeFollowed(record, h.masterStatus(ctx, record)) {
		h.notices.send(record, nil, who.id)
	}
}

// join stores the address of a broker that already has an id, and returns the record of its group.
func (h *Handlers) join(ctx context.Context, who sender) (*masters.Record, error) {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return nil, err
	}
	before := state.MasterRecord(who.broker)
	change := masters.Join{Cluster: who.cluster, ID: who.id, Addr: who.addr, Same: true}
	if before == nil {
		change.FirstEpoch = firstEpoch(time.Now())
		if change.MasterEpoch, err = masterEpoch(state, who); err != nil {
			return nil, err
		}
	}
	m, known := before.Member(who.id)
	change.From = cmp.Or(m.Addr, who.addr)
	if known && m.Addr != who.addr {
		if err := h.checkMove(ctx, before, m, who.addr); err != nil {
			return nil, err
		}
	}
	record, err := h.update(ctx, who.broker, change, func(record *masters.Record) bool {
		m, _ := record.Member(who.id)
		return m.Addr == who.addr
	})
	if err != nil {
		return nil, err
	}
	h.Heartbeats.alive(who.conn, memberKey{record.Name, who.id}, who.sign)
	switch {
	case !known:
		h.logChange(who.conn, "keeping the broker ID that another controller assigned", "broker", who.broker,
			"id", who.id, "address", who.addr, "master", record.Master, "epoch", record.MasterEpoch,
			"connection", who.conn.RemoteAddr())
	case m.Addr != who.addr:
		h.logChange(who.conn, "a broker's address changed", "broker", who.broker, "id", who.id, "address", who.addr,
			"before", m.Addr, "connection", who.conn.RemoteAddr())
	}
	return record, nil
}

// checkMove returns an error if the member m is alive at its old address. Two brokers then have the same id, for example
// because one was started from a copy of the other's files.
func (h *Handlers) checkMove(ctx context.Context, record *masters.Record, m masters.GroupMember, addr string) error {
	known := queryAll(ctx, h.Raft, []string{record.Name})[0]
	if known[m.ID].Alive || m.ID == record.Master && h.Heartbeats.masterResponds(ctx, h.Brokers, record, known) {
		return &masters.Refusal{Code: protocol.BrokerIDInvalid, Remark: fmt.Sprintf("broker %d of %s cannot be at %s: it is alive at %s", m.ID, record.Name, addr, m.Addr)}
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
// controller. Without a master, any registered broker of the group can be the first. A broker that has not registered
// cannot, because the registered ones may use another controller.
func masterEpoch(state *fsm.State, who sender) (int32, error) {
	g := state.BrokerGroup(who.broker)
	if g == nil {
		return 0, nil
	}
	refuse := func(first string) (int32, error) {
		return 0, &masters.Refusal{Code: protocol.BrokerNeedsRegistration, Remark: who.broker + " is unknown until " + first + " has sent a heartbeat"}
	}
	own := state.Registered(who.cluster, who.broker, who.addr)
	addr, _ := g.Addr(0)
	switch master := state.RegisteredIn(g, addr); {
	case master == nil || master.DataVersion.StateVersion > masters.MaxForeignEpoch:
		if own == nil {
			return refuse("one of its registered brokers")
		}
		return 0, nil
	case master != own:
		return refuse("its master " + master.Addr)
	}
	return int32(max(own.DataVersion.StateVersion, 0)), nil
}

// firstEpoch returns the epoch with which a new group starts: the number of seconds since 2020. Brokers ignore a master
// whose epoch is lower than one that they know. They may know epochs from another controller, but these are lower,
// because other controllers count elections from 0.
func firstEpoch(now time.Time) int32 {
	return int32(now.Unix() - time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC).Unix())
}
