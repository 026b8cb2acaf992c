package remoting

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/remoting/protocol"
)

// oneWayJob returns a one-way request that counts how often it is executed.
func oneWayJob(executed *atomic.Int32) job {
	return job{req: &protocol.Command{Flag: protocol.FlagOneWay}, proc: &Processor{
		Ordered: true,
		Handle:  func(context.Context, *Conn, *protocol.Command) *protocol.Command { executed.Add(1); return nil },
		Inline:  func(*Conn, *protocol.Command) (*protocol.Command, bool) { executed.Add(1); return nil, true },
	}}
}

func TestNoRequestStartsDuringAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(ServerConfig{})
		c := newTestConn(t, s, "10.0.0.1")
		var executed atomic.Int32
		s.Pause(func() {
			go c.dispatcher.handle(oneWayJob(&executed))
			go c.answerInline(oneWayJob(&executed), 0)
			if synctest.Wait(); executed.Load() != 0 {
				t.Error("a request was executed during the pause")
			}
		})
		if synctest.Wait(); executed.Load() != 2 {
			t.Errorf("%d requests were executed after the pause, want 2", executed.Load())
		}
	})
}

// TestOneWayRequestsOfClosedConnectionsExpire promises that a client cannot keep the server busy for long after it has left.
func TestOneWayRequestsOfClosedConnectionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestConn(t, newTestServer(ServerConfig{}), "10.0.0.1")
		c.shut(Closed, nil)
		var executed atomic.Int32
		c.dispatcher.handle(oneWayJob(&executed))
		time.Sleep(2 * closedTimeout)
		c.dispatcher.handle(oneWayJob(&executed))
		if executed.Load() != 1 {
			t.Errorf("%d requests were executed, want only the first", executed.Load())
		}
	})
}
