package notify

import (
	"context"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/loglimit"
	"namesrv/remoting/protocol"
)

// noticeSenders is how many notices a Notifier sends at the same time. A broker that hangs occupies one for seconds.
const noticeSenders = 128

// Notifier tells brokers when the smallest broker id of their group (a master and its slaves) has changed, so that
// another broker can stand in for a master that is gone. Every peer applies the log entry that causes a notice, but
// only the leader sends the notice.
type Notifier struct {
	notices <-chan store.QueuedNotice
	sender  *brokerclient.Client // sends the notices; if it is nil, none is sent
	log     hclog.Logger

	warnings loglimit.Limit
}

// NewNotifier returns the Notifier of one peer. If sender is nil, it sends nothing.
func NewNotifier(tables *store.Tables, sender *brokerclient.Client, log hclog.Logger) *Notifier {
	return &Notifier{notices: tables.Notices(), sender: sender, log: log}
}

// Run sends the notices to brokers until ctx ends. The previous leader has sent the notices for log entries up to the
// given index.
func (n *Notifier) Run(ctx context.Context, applied uint64) {
	if n.sender == nil {
		return
	}
	sending := NewSender(n.sender, noticeSenders)
	defer sending.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case entry := <-n.notices:
			if entry.Index > applied {
				n.sendAll(ctx, sending, entry.Notice)
			}
		}
	}
}

func (n *Notifier) sendAll(ctx context.Context, sending *Sender, notice fsm.MinIDNotice) {
	for _, addr := range notice.Recipients {
		to := brokerclient.Broker{Name: notice.Broker, Addr: addr}
		sending.Send(ctx, Notice{To: to, Command: noticeCommand(notice), Failed: func(err error) {
			if n.warnings.Allow("") {
				n.log.Warn("could not notify a broker that the lowest broker ID in its group has changed",
					"broker", notice.Broker, "address", addr, "error", err)
			}
		}})
	}
}

// noticeCommand returns NOTIFY_MIN_BROKER_ID_CHANGE with the fields that the Apache name server sends.
func noticeCommand(n fsm.MinIDNotice) *protocol.Command {
	cmd := &protocol.Command{Code: protocol.NotifyMinBrokerIDChange, Version: protocol.Version,
		ExtFields: map[string]string{"minBrokerId": strconv.FormatInt(n.MinID, 10), "minBrokerAddr": n.MinAddr}}
	if n.OfflineAddr != "" {
		cmd.ExtFields["offlineBrokerAddr"] = n.OfflineAddr
	}
	if n.HAAddr != "" {
		cmd.ExtFields["haBrokerAddr"] = n.HAAddr
	}
	return cmd
}
