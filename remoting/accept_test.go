package remoting

import (
	"testing"
	"time"
)

// TestAcceptAsksWithoutTheLock promises that the server holds no lock while it calls the function ServerConfig.Idle,
// which returns the idle timeout of a new connection. Otherwise, all goroutines that use the server would wait if this
// function blocks.
func TestAcceptAsksWithoutTheLock(t *testing.T) {
	queried, response := make(chan struct{}), make(chan struct{})
	s := newTestServer(ServerConfig{Idle: func() time.Duration { close(queried); <-response; return time.Minute }})
	p := dial(t, serve(t, s))
	<-queried
	counted := make(chan int, 1)
	go func() { counted <- s.Conns() }()
	select {
	case n := <-counted:
		if n != 0 {
			t.Errorf("%d connections before the first is there", n)
		}
	case <-time.After(10 * time.Second):
		t.Error("the server waits with the callback")
	}
	close(response)
	eventually(t, "the connection served", func() bool { return s.Conns() == 1 })
	_ = p.nc.Close()
}
