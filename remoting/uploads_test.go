package remoting

import (
	"context"
	"io"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/remoting/protocol"
)

// TestLargeRequestsTakeTurns promises that no request fails if many large ones arrive at once, although together they are
// far above the memory budget.
func TestLargeRequestsTakeTurns(t *testing.T) {
	const senders, size, budget = 60, 900 << 10, 12 << 20
	evicted, onEvent := countEvictions()
	s := newTestServer(ServerConfig{Memory: budget, OnEvent: onEvent, Default: Processor{Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		runtime.Gosched()
		return protocol.NewResponse(protocol.Success, "")
	}}})
	addr, frame := serve(t, s), protocol.AppendFrame(nil, &protocol.Command{Code: codeLarge, Body: make([]byte, size)})
	var sending sync.WaitGroup
	defer sending.Wait()
	peers := make([]*peer, senders)
	for i := range peers {
		peers[i] = dial(t, addr)
		sending.Go(func() { _, _ = peers[i].nc.Write(frame) }) // a failure shows as a missing answer
	}
	for i, p := range peers {
		if response := p.mustReceive(); response.Code != protocol.Success {
			t.Errorf("request %d: %v %s", i, response.Code, response.Remark)
		}
	}
	if evicted.Load() > 0 {
		t.Errorf("%d connections were closed", evicted.Load())
	}
}

// TestStalledUploadsBlockNobody promises that senders which have a turn and send nothing delay others only briefly, and
// that a request waits longer while those before it make progress.
func TestStalledUploadsBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newUploads(100)
		u.await(1000, nil)
		began := time.Now()
		time.AfterFunc(stalledTime/2, func() { u.release(1, true) }) // a trickle of small requests is no progress
		if turn := u.await(10, nil); turn != 0 || time.Since(began) != stalledTime {
			t.Errorf("turn %d after %v, want none after %v", turn, time.Since(began), stalledTime)
		}
		began = time.Now()
		time.AfterFunc(stalledTime/2, func() { u.release(29, true) })
		time.AfterFunc(stalledTime*3/2, func() { u.release(70, true) })
		if turn := u.await(50, nil); turn != 50 || time.Since(began) != stalledTime*3/2 {
			t.Errorf("turn %d after %v, want one as soon as there is room", turn, time.Since(began))
		}
	})
}

// TestUploadsWaitForABusyServer covers a fleet that registers with an empty cluster. Requests that were read without a
// turn would exceed the memory budget, and be refused.
func TestUploadsWaitForABusyServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newUploads(100)
		u.arrived(u.await(100, nil))
		time.AfterFunc(3*stalledTime, func() { u.release(10, true) })
		if turn := u.await(10, nil); turn != 10 {
			t.Errorf("got turn %d, want 10", turn)
		}
		began := time.Now()
		if turn := u.await(10, nil); turn != 0 || time.Since(began) != clientTimeout {
			t.Errorf("turn %d after %v, want none after %v", turn, time.Since(began), clientTimeout)
		}
	})
}

// TestTurnsAreReturned covers the ways in which a large frame can end.
func TestTurnsAreReturned(t *testing.T) {
	request := protocol.AppendFrame(nil, &protocol.Command{Code: codeLarge, Body: make([]byte, 2*largeRequest)})
	response := protocol.AppendFrame(nil, &protocol.Command{Flag: protocol.FlagResponse, Body: make([]byte, 2*largeRequest)})
	broken := append(append([]byte{}, request[:8]...), make([]byte, len(request)-8)...)
	for name, frame := range map[string][]byte{"request": request, "response": response, "broken": broken, "incomplete": request[:largeRequest]} {
		t.Run(name, func(t *testing.T) {
			s := newTestServer(ServerConfig{})
			p := dial(t, serve(t, s))
			p.write(frame)
			_ = p.nc.(interface{ CloseWrite() error }).CloseWrite()
			_, _ = io.Copy(io.Discard, p.nc) // returns when the server has closed the connection
			eventually(t, "all room is free", func() bool { return s.uploads.room.TryAcquire(s.uploads.size) })
		})
	}
}

// TestFirstRequestMayWaitForItsTurn promises that the time of waiting does not count against ServerConfig.FirstRequest.
func TestFirstRequestMayWaitForItsTurn(t *testing.T) {
	s := newTestServer(ServerConfig{FirstRequest: time.Second, Default: Processor{Handle: echo}})
	s.uploads.stalled = 1200 * time.Millisecond
	s.uploads.await(DefaultMemory, nil)
	p := dial(t, serve(t, s))
	p.send(&protocol.Command{Code: codeLarge, Body: make([]byte, largeRequest)})
	if response := p.mustReceive(); len(response.Body) != largeRequest {
		t.Errorf("%v %s", response.Code, response.Remark)
	}
}
