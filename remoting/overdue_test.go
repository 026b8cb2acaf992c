package remoting

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/remoting/protocol"
)

// TestBacklogEndsSoon promises that a burst of slow requests does not occupy a pool for long after it has arrived.
func TestBacklogEndsSoon(t *testing.T) {
	for ordered, want := range map[bool]int32{false: 11, true: 16} {
		synctest.Test(t, func(t *testing.T) {
			var handled atomic.Int32
			slow := func(context.Context, *Conn, *protocol.Command) *protocol.Command {
				handled.Add(1)
				time.Sleep(time.Second)
				return nil
			}
			proc := Processor{Handle: slow, Pool: NewPool("slow", 1, 1000), Ordered: ordered}
			s := newTestServer(ServerConfig{Default: proc})
			defer s.Close()
			defer proc.Pool.close()
			c := newTestConn(t, s, "10.0.0.1")
			for range 1000 {
				c.dispatcher.enqueue(job{proc: &proc, req: &protocol.Command{Flag: protocol.FlagOneWay}})
			}
			c.dispatcher.awaitAll()
			if got := handled.Load(); got != want {
				t.Errorf("ordered %v: %d requests were executed, want %d", ordered, got, want)
			}
		})
	}
}

// TestBacklogOfQueriesEndsSoon promises that the server gives up slow queries whose client no longer waits for them.
func TestBacklogOfQueriesEndsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := Processor{Inline: func(*Conn, *protocol.Command) (*protocol.Command, bool) {
			time.Sleep(time.Second)
			return nil, true
		}}
		s := newTestServer(ServerConfig{Default: Processor{Handle: echo}})
		defer s.Close()
		q := queryBatch{conn: newTestConn(t, s, "10.0.0.1")}
		for range 1000 {
			q.add(job{proc: &slow, req: &protocol.Command{Flag: protocol.FlagOneWay}})
		}
		q.conn.dispatcher.admit(len(q.jobs), q.size)
		q.refreshed(true)
		q.conn.dispatcher.awaitAll()
		if took := s.now(); took > 2*clientTimeout {
			t.Errorf("the queries took %v", took)
		}
		if n := q.conn.dispatcher.oneWay; n != 0 {
			t.Errorf("%d one-way requests count as unfinished", n)
		}
	})
}

// TestOrderedArrivalIncludesTheQueue promises that a handler can find out how long its request has waited.
func TestOrderedArrivalIncludesTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waited time.Duration
		slow := func(_ context.Context, c *Conn, _ *protocol.Command) *protocol.Command {
			waited = time.Since(c.OrderedArrival())
			time.Sleep(time.Second)
			return nil
		}
		proc := Processor{Handle: slow, Pool: NewPool("slow", 1, 10), Ordered: true}
		s := newTestServer(ServerConfig{Default: proc})
		defer s.Close()
		defer proc.Pool.close()
		c := newTestConn(t, s, "10.0.0.1")
		time.Sleep(time.Minute)
		for range 3 {
			c.dispatcher.enqueue(job{proc: &proc, req: new(protocol.Command)})
		}
		if c.dispatcher.awaitAll(); waited != 2*time.Second {
			t.Errorf("the third request has waited %v, want 2s", waited)
		}
	})
}

// TestClientGivesUpAsTheResponseIsSent promises that a client does not seem dead if it disconnects just after a late response.
func TestClientGivesUpAsTheResponseIsSent(t *testing.T) {
	for took, want := range map[time.Duration]string{time.Second: "closed", 3 * time.Second: "abandoned"} {
		synctest.Test(t, func(t *testing.T) {
			var events recorder
			s := newTestServer(ServerConfig{OnEvent: events.record, Default: Processor{Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
				time.Sleep(took)
				return protocol.NewResponse(protocol.Success, "")
			}}})
			defer s.Close()
			time.Sleep(time.Second)
			nc, client := net.Pipe()
			s.accept(connFrom{nc, "10.0.0.1"}, "")
			_, _ = client.Write(protocol.AppendFrame(nil, &protocol.Command{}))
			_, _ = client.Read(make([]byte, 1000))
			_ = client.Close()
			events.await(t, "connected", want)
		})
	}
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

// oneWayJob returns a one-way request that counts how often it is executed.
func oneWayJob(executed *atomic.Int32) job {
	return job{req: &protocol.Command{Flag: protocol.FlagOneWay}, proc: &Processor{
		Ordered: true,
		Handle:  func(context.Context, *Conn, *protocol.Command) *protocol.Command { executed.Add(1); return nil },
	}}
}
