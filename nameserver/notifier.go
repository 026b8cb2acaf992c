package nameserver

import (
	"context"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/internal/loglimit"
	"namesrv/nameserver/controller"
	"namesrv/remoting/protocol"
)

const (
	maxNotices    = 256             // number of notices that may wait; older ones are dropped, because brokers also ask regularly
	noticeTimeout = 3 * time.Second // time limit for connecting to a broker and sending one notice
	noticeSenders = 16
)

// queuedNotice is a notice for the brokers of one group, with the index of the Raft log entry that has changed the
// smallest broker id of this group.
type queuedNotice struct {
	index  uint64
	notice fsm.MinIDNotice
}

// notifier tells brokers when the smallest broker id of their group (a master and its slaves) has changed, so that
// another broker can stand in for a master that is gone. Every peer applies the log entry that causes a notice, but
// only the leader sends the notice.
type notifier struct {
	notices <-chan queuedNotice
	sender  controller.Brokers // sends the notices; if it is nil, none is sent
	log     hclog.Logger

	warnings loglimit.Limit
}

// run sends the notices to brokers until ctx ends. The previous leader has sent the notices for log entries up to the
// given index.
func (n *notifier) run(ctx context.Context, applied uint64) {
	if n.sender == nil {
		return
	}
	var sending errgroup.Group // limits how many notices are sent at the same time
	sending.SetLimit(noticeSenders)
	defer sending.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case entry := <-n.notices:
			if entry.index > applied {
				n.sendAll(ctx, &sending, entry.notice)
			}
		}
	}
}

func (n *notifier) sendAll(ctx context.Context, sending *errgroup.Group, notice fsm.MinIDNotice) {
	for _, addr := range notice.Recipients {
		sending.Go(func() error { n.send(ctx, addr, notice); return nil })
	}
}

func (n *notifier) send(ctx context.Context, addr string, notice fsm.MinIDNotice) {
	ctx, cancel := context.WithTimeout(ctx, noticeTimeout)
	defer cancel()
	if err := n.sender.InvokeOneway(ctx, addr, noticeCommand(notice)); err != nil && n.warnings.Allow("") {
		n.log.Warn("could not notify a broker that the smallest id of its group has changed", "broker", notice.Broker, "address", addr, "error", err)
	}
}

// noticeCommand returns NOTIFY_MIN_BROKER_ID_CHANGE as the Apache name server sends it.
func noticeCommand(n fsm.MinIDNotice) *protocol.Command {
	cmd := &protocol.Command{Code: protocol.NotifyMinBrokerIDChange, Flag: protocol.FlagOneWay, Version: protocol.Version,
		ExtFields: map[string]string{"minBrokerId": strconv.FormatInt(n.MinID, 10), "minBrokerAddr": n.MinAddr}}
	if n.OfflineAddr != "" {
		cmd.ExtFields["offlineBrokerAddr"] = n.OfflineAddr
	}
	if n.HAAddr != "" {
		cmd.ExtFields["haBrokerAddr"] = n.HAAddr
	}
	return cmd
}
