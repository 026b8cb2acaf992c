package notify

import (
	"context"

	"golang.org/x/sync/errgroup"

	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/remoting/protocol"
)

// Notice is a request to a broker for which nobody waits. It may be lost, because brokers also ask regularly. It is not
// one-way, because only the response shows that a broker refuses our key.
type Notice struct {
	To      brokerclient.Broker
	Command *protocol.Command
	Unless  func(context.Context) bool // is asked just before sending, and can prevent it; can be nil
	Failed  func(error)                // is called if the broker has not accepted the notice; can be nil
}

// Sender sends notices in the background. Each kind of notice needs its own Sender, so that it does not wait for another kind.
type Sender struct {
	brokers *brokerclient.Client
	sending errgroup.Group
}

// NewSender returns a Sender that sends at most limit notices at the same time.
func NewSender(brokers *brokerclient.Client, limit int) *Sender {
	s := &Sender{brokers: brokers}
	s.sending.SetLimit(limit)
	return s
}

// Send starts to send a notice. At the limit, it waits until another notice has ended.
func (s *Sender) Send(ctx context.Context, n Notice) { s.sending.Go(s.task(ctx, n)) }

// SendOrDrop is like Send, but drops the notice at the limit.
func (s *Sender) SendOrDrop(ctx context.Context, n Notice) { s.sending.TryGo(s.task(ctx, n)) }

// Wait returns when no notice is being sent.
func (s *Sender) Wait() { _ = s.sending.Wait() } // no task returns an error

func (s *Sender) task(ctx context.Context, n Notice) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(ctx, peerrpc.Timeout(s.brokers.RoundTrip()))
		defer cancel()
		if n.Unless != nil && n.Unless(ctx) {
			return nil
		}
		if err := s.brokers.Send(ctx, n.To, n.Command).Err(); err != nil && n.Failed != nil {
			n.Failed(err)
		}
		return nil
	}
}
