package presence

import (
	"context"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/internal/loglimit"
	"namesrv/nameserver/store"
	"namesrv/remoting/protocol"
)

const (
	noticeTimeout = 3 * time.Second // time limit for connecting to a broker and sending one notice
	noticeSenders = 16
)

// Brokers sends requests to brokers. remoting.Client implements it.
type Brokers interface {
	InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error)
	InvokeOneway(ctx context.Context, addr string, cmd *protocol.Command) error
}

// Notifier tells brokers when the smallest broker id of their group (a master and its slaves) has changed, so that
// another broker can stand in for a master that is gone. Every peer applies the log entry that causes a notice, but
// only the leader sends the notice.
type Notifier struct {
	notices <-chan store.QueuedNotice
	sender  Brokers // sends the notices; if it is nil, none is sent
	log     hclog.Logger

	warnings loglimit.Limit
}

// NewNotifier returns the Notifier of one peer. If sender is nil, it sends nothing.
func NewNotifier(tables *store.Tables, sender Brokers, log hclog.Logger) *Notifier {
	return &Notifier{notices: tables.Notices(), sender: sender, log: log}
}

// Run sends the notices to brokers until ctx ends. The previous leader has sent the notices for log entries up to the
// given index.
func (n *Notifier) Run(ctx context.Context, applied uint64) {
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
			if entry.Index > applied {
				n.sendAll(ctx, &sending, entry.Notice)
			}
		}
	}
}

func (n *Notifier) sendAll(ctx context.Context, sending *errgroup.Group, notice fsm.MinIDNotice) {
	for _, addr := range notice.Recipients {
		sending.Go(func() error { n.send(ctx, addr, notice); return nil })
	}
}

func (n *Notifier) send(ctx context.Context, addr string, notice fsm.MinIDNotice) {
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
