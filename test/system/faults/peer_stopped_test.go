//go:build system || long

package faults

import (
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestLeaderStopsUnderLoad promises that a leader under load sends no incomplete or wrong response after a SIGTERM, and
// exits within 15 seconds. The other peers keep answering.
func TestLeaderStopsUnderLoad(t *testing.T) {
	const connections = 200
	c := harness.StartCluster(t)
	brokers := harness.Registrations("stopping", 4, 2*time.Minute)
	harness.StartFleet(t, c, brokers, time.Second, c.Clients()...)
	leader, _ := harness.Leader(t, c)
	load := &routeLoad{stop: make(chan struct{})}
	for i := range connections {
		load.start(t, harness.DialTCP(t, leader.Client), brokers[i%len(brokers)].Topics[0])
	}
	harness.Sleep(t, 300*time.Millisecond)
	checkBrokers := harness.WatchBrokers(t, brokers, c.Clients(leader)...)
	harness.Signal(t, leader, syscall.SIGTERM)
	stopped := time.Now()
	close(load.stop)
	load.wg.Wait()
	if code, err := leader.Process().ExitCode(harness.Context(t, 15*time.Second)); code != 0 || err != nil {
		t.Errorf("exit code %d, %v, want 0", code, err)
	}
	t.Logf("the leader exited after %v: %d routes, %d refusals, %d requests that it did not read",
		harness.Since(stopped), load.routes.Load(), load.refused.Load(), load.unread.Load())
	if load.routes.Load() < connections {
		t.Errorf("only %d answers over %d connections", load.routes.Load(), connections)
	}
	checkBrokers()
}

// routeLoad sends route queries over many connections. Each connection waits for a response before it sends the next
// query. After the stop channel is closed, it sends one more query.
type routeLoad struct {
	stop                    chan struct{}
	wg                      sync.WaitGroup
	routes, refused, unread atomic.Int64
}

func (l *routeLoad) start(t *testing.T, conn net.Conn, topic string) {
	l.wg.Go(func() {
		defer conn.Close()
		for last := false; !last; {
			select {
			case <-l.stop:
				last = true
			default:
			}
			switch response, err := harness.Exchange(conn, rocketmq.RouteOf(topic)); {
			case errors.Is(err, io.ErrUnexpectedEOF):
				t.Errorf("an incomplete answer: %v", err)
				return
			case err != nil:
				l.unread.Add(1)
				return
			case response.Code == rocketmq.Success:
				l.routes.Add(1)
			case response.Code == rocketmq.TopicNotExist:
				t.Errorf("the stopping leader says that topic %s does not exist", topic)
				return
			default:
				l.refused.Add(1)
			}
		}
	})
}
