package controller

import (
	"context"
	"strconv"

	"namesrv/fsm/masters"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/notify"
	"namesrv/remoting/protocol"
)

// maxNotices is how many notices are sent at the same time. More are dropped, because each broker also asks for its master
// every five seconds.
const maxNotices = 256

// notifier tells brokers who has become master.
type notifier struct {
	brokers *brokerclient.Client
	masters *notify.Sender // notices to new masters, which must not be dropped for those to other brokers
	others  *notify.Sender
}

func newNotices(brokers *brokerclient.Client) *notifier {
	return &notifier{brokers: brokers, masters: notify.NewSender(brokers, maxNotices), others: notify.NewSender(brokers, maxNotices)}
}

// send tells brokers of a group who their new master is: all living ones, and the former master. The former master may
// still be running if its process was only paused. The message then waits in its connection, and the broker reads it as
// soon as its process continues. Without this message, the broker would acknowledge more messages from producers, and
// these messages would be lost.
//
// send does not wait for the brokers. Its goroutines end within seconds, or when the client for brokers is
// closed.
func (n *notifier) send(record *masters.Record, known map[int64]BrokerStatus, former int64) {
	cmd := roleNotice(record)
	for _, m := range record.Members {
		if !known[m.ID].Alive && m.ID != former {
			continue
		}
		to := memberOf(record, m)
		isStranger := func(ctx context.Context) bool { return n.identify(ctx, to).Outcome == brokerclient.OtherBroker }
		sender := n.others
		if m.ID == record.Master {
			sender = n.masters
		}
		sender.SendOrDrop(context.Background(), notify.Notice{To: to, Command: cmd, Unless: isStranger})
	}
}

// roleNotice returns NOTIFY_BROKER_ROLE_CHANGED, which tells a broker who is master.
func roleNotice(record *masters.Record) *protocol.Command {
	return &protocol.Command{Code: protocol.NotifyBrokerRoleChanged, Version: protocol.Version, ExtFields: masterFields(record), Body: syncStateOf(record).AppendJSON(nil)}
}

// repeatNotices tells the groups whose elected master has not registered in its epoch. The previous leader may have failed
// between an election and its notices. A broker ignores a notice with an epoch that it knows.
func (t *electorTerm) repeatNotices(ctx context.Context) {
	state := t.tables.State()
	var sets []*masters.Record
	var names []string
	for record := range state.MasterRecords() {
		routed := state.MasterOf(record.Cluster, record.Name)
		if record.Master != 0 && (routed == nil || routed.DataVersion.StateVersion < int64(record.MasterEpoch)) {
			sets, names = append(sets, record), append(names, record.Name)
		}
	}
	if len(sets) == 0 || !state.Settings().EnableControllerInNamesrv {
		return
	}
	for i, known := range queryAll(ctx, t.node, names) {
		record := sets[i]
		if !mayBeFollowed(record, known) {
			continue
		}
		master := known[record.Master]
		mayBeginAgain := !master.Running || master.End.Epoch >= record.MasterEpoch // it may have restarted meanwhile
		if mayBeginAgain {
			delete(known, record.Master)
		}
		t.notices.send(record, known, 0)
	}
}

// identify asks a broker for its group before it gets a notice. A notice does not name its group, and brokers obey every
// notice. If the master of another group has got the IP address of a dead member, the notice would turn it into a slave.
// A broker that does not answer may be a paused master, which needs the notice.
func (n *notifier) identify(ctx context.Context, b brokerclient.Broker) brokerclient.Result {
	return n.brokers.Query(ctx, b, protocol.GetBrokerEpochCache, queryTimeout)
}

// masterFields returns the header fields that name the master of a group.
func masterFields(record *masters.Record) map[string]string {
	fields := map[string]string{"masterEpoch": strconv.Itoa(int(record.MasterEpoch)), "syncStateSetEpoch": strconv.Itoa(int(record.SyncEpoch))}
	if record.Master != 0 {
		fields["masterBrokerId"], fields["masterAddress"] = strconv.FormatInt(record.Master, 10), record.MasterAddr()
	}
	return fields
}

func syncStateOf(record *masters.Record) protocol.SyncStateSet {
	return protocol.SyncStateSet{IDs: record.InSync, Epoch: record.SyncEpoch}
}
