package remoting

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestLongYieldIsOverload promises that a long wait for a CPU is reported while it lasts and afterwards.
func TestLongYieldIsOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTestServer(ServerConfig{})
		c := newTestConn(t, s, "10.0.0.1")
		time.Sleep(time.Second)
		c.yield()
		if _, found := s.overload.Last(); found {
			t.Error("a short yield counts as a delay")
		}
		s.yielding.take(nil)
		go c.yield()
		time.Sleep(time.Minute)
		if ago, found := s.overload.Last(); !found || ago != 0 {
			t.Errorf("during the yield: delayed %v, %v ago", found, ago)
		}
		s.yielding.release()
		time.Sleep(time.Second)
		if ago, found := s.overload.Last(); !found || ago != time.Second {
			t.Errorf("a second after the yield: delayed %v, %v ago", found, ago)
		}
	})
}

// TestClientGivesUpDuringAYield promises that a client does not seem dead because it has closed a delayed connection.
func TestClientGivesUpDuringAYield(t *testing.T) {
	kinds := make(chan EventKind, 2)
	s := newTestServer(ServerConfig{OnEvent: func(kind EventKind, _ *Conn) { kinds <- kind }})
	s.yielding.take(nil)
	client := dial(t, serve(t, s))
	<-kinds
	c := s.openConns()[0]
	c.busy.Store(true)
	client.write([]byte{0})
	eventually(t, "the connection is delayed", func() bool { _, found := s.overload.Last(); return found })
	_ = client.nc.Close()
	eventually(t, "the client has hung up", func() bool { return !c.ClientIsThere() })
	s.yielding.release()
	if kind := <-kinds; kind != Abandoned {
		t.Errorf("the connection ends as %v", kind)
	}
}

func TestManyNewConnectionsAreOverload(t *testing.T) {
	for pause, want := range map[time.Duration]bool{time.Millisecond: true, 10 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			o := Overload{start: time.Now()}
			for i := range uint64(2 * manyAccepts) {
				time.Sleep(pause)
				o.accepted(i + 1)
			}
			if _, found := o.Last(); found != want {
				t.Errorf("a connection every %v: overloaded is %v", pause, found)
			}
		})
	}
}
