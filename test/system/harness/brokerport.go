package harness

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// BrokerPort answers the probes of peers for a simulated broker. Peers remove a silent broker early only if they have
// reached its port before.
type BrokerPort struct {
	Addr string

	isHung    atomic.Bool
	responded atomic.Int64
}

// StartBrokerPort listens on a free port until the test ends.
func StartBrokerPort(t *testing.T, brokerName string) *BrokerPort {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &BrokerPort{Addr: listener.Addr().String()}
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serving.Go(func() { p.serve(t.Context(), conn, brokerName) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	return p
}

func (p *BrokerPort) serve(ctx context.Context, conn net.Conn, brokerName string) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	for request, err := rocketmq.ReadFrame(conn); err == nil; request, err = rocketmq.ReadFrame(conn) {
		if p.isHung.Load() {
			continue
		}
		const isResponse = 1
		response := rocketmq.Frame{Opaque: request.Opaque, Flag: isResponse, Body: []byte("brokerName=" + brokerName + "\n")}
		if _, err := conn.Write(response.Encode()); err == nil {
			p.responded.Add(1)
		}
	}
}

// SetHung makes the port accept connections but answer nothing, like that of a paused process.
func (p *BrokerPort) SetHung(is bool) { p.isHung.Store(is) }

// AwaitProbes waits until the port has answered the given number of requests. Each peer sends one.
func (p *BrokerPort) AwaitProbes(t *testing.T, count int) {
	t.Helper()
	Eventually(t, time.Minute, "the peers have probed "+p.Addr, func() error {
		if got := p.responded.Load(); got < int64(count) {
			return fmt.Errorf("%d of %d probes", got, count)
		}
		return nil
	})
}
