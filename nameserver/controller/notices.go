package controller

import (
	"context"
	"strconv"
	"time"

	"namesrv/fsm/elections"
	"namesrv/remoting/protocol"
)

const (
	noticeTimeout = 3 * time.Second
	maxNotices    = 256 // maximum number of notices that are being sent at the same time; more are dropped, because each broker also asks for its master every five seconds
)

// notices tells brokers who has become master.
type notices struct {
	heartbeats *Heartbeats
	brokers    Brokers
	slots      chan struct{}
}

func newNotices(heartbeats *Heartbeats, brokers Brokers) *notices {
	return &notices{heartbeats: heartbeats, brokers: brokers, slots: make(chan struct{}, maxNotices)}
}

// send tells brokers of a group who their new master is: all living ones, and the former master. The former master may
// still be running if its process was only paused. The message then waits in its connection, and the broker reads it as
// soon as its process continues. Without this message, the broker would acknowledge more messages from producers, and
// these messages would be lost.
//
// send does not wait for the brokers. Its goroutines end within three seconds, or when the client for brokers is
// closed.
func (n *notices) send(set *elections.Set, known map[int64]Status, former int64) {
	cmd := &protocol.Command{Code: protocol.NotifyBrokerRoleChanged, Version: protocol.Version, ExtFields: masterFields(set),
		Body: syncStateOf(set).AppendJSON(nil)}
	for _, m := range set.Members {
		if !known[m.ID].Alive && m.ID != former {
			continue
		}
		select {
		case n.slots <- struct{}{}:
		default:
			return
		}
		go func() {
			defer func() { <-n.slots }()
			ctx, cancel := context.WithTimeout(context.Background(), noticeTimeout)
			defer cancel()
			who := member{set.Name, m.ID}
			addr, err := n.brokers.Resolve(ctx, m.Addr, n.heartbeats.hostOf(who)) // only once, because the owner of a host name could point it to another broker after the check
			if err == nil && n.reachesMember(ctx, addr, who, m.PendingHost == "") {
				_ = n.brokers.InvokeOneway(ctx, addr, cmd) // ignore the error, because the broker will ask who is master
			}
		}()
	}
}

// reachesMember reports whether the broker at the address of a member belongs to the group. A notice about a new
// master does not say which group it is for, and brokers obey every such notice. An attacker could add the address of a real
// master to an invented group. The notice for that group would then turn the real master into a slave.
//
// A member whose heartbeats come from its own address gets the notice, unless it tells another name. Other members, for
// example behind NAT, must tell the right name and be verified, because the broker may use another controller.
func (n *notices) reachesMember(ctx context.Context, addr string, m member, isVerified bool) bool {
	name, _ := askName(ctx, n.brokers, addr)
	if protocol.IsAt(addr, n.heartbeats.hostOf(m)) {
		return name == "" || name == m.broker
	}
	return name == m.broker && isVerified
}

// masterFields returns the header fields that name the master of a group.
func masterFields(set *elections.Set) map[string]string {
	fields := map[string]string{"masterEpoch": strconv.Itoa(int(set.MasterEpoch)), "syncStateSetEpoch": strconv.Itoa(int(set.SyncEpoch))}
	if set.Master != 0 {
		fields["masterBrokerId"], fields["masterAddress"] = strconv.FormatInt(set.Master, 10), set.MasterAddr()
	}
	return fields
}

func syncStateOf(set *elections.Set) protocol.SyncStateSet {
	return protocol.SyncStateSet{IDs: set.InSync, Epoch: set.SyncEpoch}
}
