package presence

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/remoting/protocol"
)

// noticeTimeout is the time limit for connecting to a broker, sending one notice and getting the answer.
const noticeTimeout = 3 * time.Second

// Brokers sends requests to brokers. remoting.Client implements it.
type Brokers interface {
	InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error)
}

// Notice is a request to a broker for which nobody waits. It may be lost, because brokers also ask regularly. It is not
// one-way, because only the answer shows that a broker refuses our key.
type Notice struct {
	Addr    string
	Command *protocol.Command
	Unless  func(context.Context) bool // is asked just before sending, and can prevent it; can be nil
	Failed  func(error)                // is called if the broker has not accepted the notice; can be nil
}

// Sender sends notices in the background. Each kind of notice needs its own Sender, so that it does not wait for another kind.
type Sender struct {
	brokers Brokers
	sending errgroup.Group
}

// NewSender returns a Sender that sends at most limit notices at the same time.
func NewSender(brokers Brokers, limit int) *Sender {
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
		ctx, cancel := context.WithTimeout(ctx, noticeTimeout)
		defer cancel()
		if n.Unless != nil && n.Unless(ctx) {
			return nil
		}
		answer, err := s.brokers.InvokeSync(ctx, n.Addr, n.Command)
		if err == nil && answer.Code != protocol.Success {
			err = fmt.Errorf("response code %d: %.200s", answer.Code, answer.Remark)
		}
		if err != nil && n.Failed != nil {
			n.Failed(err)
		}
		return nil
	}
}
