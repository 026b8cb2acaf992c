package remoting

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/remoting/protocol"
)

const codeLarge protocol.Code = 7002

// countEvictions returns a counter, and an OnEvent function that increases it for each event Evicted.
func countEvictions() (*atomic.Int32, func(EventKind, *Conn)) {
	n := new(atomic.Int32)
	return n, func(kind EventKind, _ *Conn) {
		if kind == Evicted {
			n.Add(1)
		}
	}
}

// neverReading returns a client that has sent commands and never reads the responses. Its kernel buffer is small, so that
// the responses stay at the server.
func neverReading(t *testing.T, addr string, cmds ...*protocol.Command) *peer {
	t.Helper()
	p := dial(t, addr)
	if err := p.nc.(*net.TCPConn).SetReadBuffer(4 << 10); err != nil {
		t.Fatal(err)
	}
	p.send(cmds...)
	return p
}

// TestSlowReadersMakeRoom promises that unread answers do not exceed the memory budget: the server closes connections
// whose clients do not read.
func TestSlowReadersMakeRoom(t *testing.T) {
	const size, conns, budget = 2 << 20, 20, 8 << 20
	evicted, onEvent := countEvictions()
	s := newTestServer(ServerConfig{
		Memory: budget, OnEvent: onEvent,
		Default: Processor{Handle: func(_ context.Context, c *Conn, _ *protocol.Command) *protocol.Command {
			if runtime.GOOS != "linux" { // without limitUnsent, the kernel would buffer the whole answer
				_ = c.raw.(*net.TCPConn).SetWriteBuffer(64 << 10)
			}
			resp := protocol.NewResponse(protocol.Success, "")
			resp.Body = make([]byte, size) // each request gets another body, so that none is shared
			return resp
		}},
	})
	addr := serve(t, s)
	good := dial(t, addr)
	for range conns {
		neverReading(t, addr, &protocol.Command{Code: codeLarge})
		good.send(&protocol.Command{Code: codeLarge})
		if got := good.mustReceive(); len(got.Body) != size {
			t.Fatalf("the client that reads got %d bytes", len(got.Body))
		}
	}
	eventually(t, "the budget kept", func() bool { return s.MemoryUsed() <= budget })
	if evicted.Load() == 0 {
		t.Error("no connection had to make room")
	}
	s.Close()
	if used := s.MemoryUsed(); used != 0 {
		t.Errorf("%d bytes are counted after the end", used)
	}
}

// TestSharedBodyCountsOnce promises that the memory budget counts a body only once if many connections send it at the
// same time. Otherwise, the server would close some of these connections to free memory.
func TestSharedBodyCountsOnce(t *testing.T) {
	const conns, budget = 20, 8 << 20
	response := protocol.NewResponse(protocol.Success, "")
	response.Body = bytes.Repeat([]byte("list"), 1<<20)
	evicted, onEvent := countEvictions()
	s := newTestServer(ServerConfig{Memory: budget, OnEvent: onEvent, Default: Processor{
		Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command { return response },
	}})
	addr := serve(t, s)
	var peers []*peer
	for range conns {
		p := dial(t, addr)
		p.send(&protocol.Command{Code: codeLarge})
		peers = append(peers, p)
	}
	eventually(t, "the body counted", func() bool { return s.MemoryUsed() >= len(response.Body) })
	if used := s.MemoryUsed(); used > len(response.Body)+conns*uncounted {
		t.Errorf("%d bytes are counted for one body of %d", used, len(response.Body))
	}
	for _, p := range peers { // now the clients read their responses
		if got := p.mustReceive(); !bytes.Equal(got.Body, response.Body) {
			t.Fatalf("got %d bytes", len(got.Body))
		}
	}
	eventually(t, "nothing counted", func() bool { return s.MemoryUsed() == 0 })
	if n := evicted.Load(); n != 0 {
		t.Errorf("%d connections had to make room", n)
	}
}

// TestUnfinishedRequestsMakeRoom promises that the server closes connections with incomplete requests when the memory
// budget is used up, and that it still answers the complete requests of another client.
func TestUnfinishedRequestsMakeRoom(t *testing.T) {
	const budget = 4 << 20
	evicted, onEvent := countEvictions()
	s := newTestServer(ServerConfig{Memory: budget, OnEvent: onEvent, Default: Processor{Handle: echo}})
	s.uploads.stalled = time.Millisecond
	addr := serve(t, s)
	good := dial(t, addr)
	begun := append(binary.BigEndian.AppendUint32(nil, 8<<20), make([]byte, 1<<20)...)
	for range 20 {
		_, _ = dial(t, addr).nc.Write(begun) // the server may close the connection
		good.send(&protocol.Command{Code: codeLarge, Body: make([]byte, 1000<<10)})
		if got := good.mustReceive(); got.Code != protocol.Success || len(got.Body) != 1000<<10 {
			t.Fatalf("a complete request: %v %q with %d bytes", got.Code, got.Remark, len(got.Body))
		}
	}
	eventually(t, "the budget kept", func() bool { return s.MemoryUsed() <= budget })
	if evicted.Load() == 0 {
		t.Error("no connection had to make room")
	}
}

// TestLargeRequestsAreRefusedWithoutMemory promises that the server refuses large requests while running requests use
// up the memory budget. It still executes small requests.
func TestLargeRequestsAreRefusedWithoutMemory(t *testing.T) {
	s := newTestServer(ServerConfig{Memory: 1 << 20, Default: Processor{Handle: echo}})
	p := dial(t, serve(t, s))
	s.memory.used.Add(2 << 20) // simulates the memory of running requests
	for size, want := range map[int]protocol.Code{20 << 10: protocol.SystemBusy, 7 << 10: protocol.Success} {
		p.send(&protocol.Command{Code: codeLarge, Body: make([]byte, size)})
		if got := p.mustReceive(); got.Code != want {
			t.Errorf("a request of %d bytes: %v, want %v", size, got.Code, want)
		}
	}
}

// TestLargeResponsesBehindSmallOnes promises that large responses count towards the memory budget even while they wait
// behind a small response that the client does not read. The server then closes such connections to free memory.
func TestLargeResponsesBehindSmallOnes(t *testing.T) {
	const conns, budget = 4, 8 << 20
	evicted, onEvent := countEvictions()
	var handled atomic.Int32
	s := newTestServer(ServerConfig{
		Memory: budget, OnEvent: onEvent,
		Default: Processor{Handle: func(_ context.Context, _ *Conn, req *protocol.Command) *protocol.Command {
			handled.Add(1)
			resp := protocol.NewResponse(protocol.Success, "")
			resp.Body = make([]byte, 8000)
			if req.Code == codeLarge {
				resp.Body = make([]byte, 3<<20)
			}
			return resp
		}},
	})
	addr := serve(t, s)
	large := protocol.AppendFrame(nil, &protocol.Command{Code: codeLarge})
	for range conns {
		p := neverReading(t, addr)
		for full := false; !full; { // send small responses one by one, until the kernel's buffers are full
			before := handled.Load()
			p.send(&protocol.Command{Code: codeEcho})
			eventually(t, "the request handled", func() bool { return handled.Load() > before })
			full = !responsesAreSent(newest(s))
		}
		_, _ = p.nc.Write(append(large, large...)) // this write may fail, because the server may close the connection
	}
	eventually(t, "the budget kept", func() bool { return evicted.Load() > 0 && s.MemoryUsed() <= budget })
}

func newest(s *Server) *Conn {
	return slices.MaxFunc(s.openConns(), func(a, b *Conn) int { return cmp.Compare(a.id, b.id) })
}

// responsesAreSent reports whether all responses of a connection are sent within 300 ms.
func responsesAreSent(c *Conn) bool {
	for began := c.srv.now(); c.srv.now()-began < 300*time.Millisecond; time.Sleep(time.Millisecond) {
		c.mu.Lock()
		unsent := c.dispatcher.running + c.responses.unsentLocked()
		c.mu.Unlock()
		if unsent == 0 {
			return true
		}
	}
	return false
}

// TestWaitingRequestsCountTheirFields promises that the memory budget counts the decoded size of a waiting request,
// which can be ten times the size of its frame. Otherwise, the waiting requests of one connection could use more memory
// than the budget allows.
func TestWaitingRequestsCountTheirFields(t *testing.T) {
	const budget, requests = 1 << 20, 200
	fields := map[string]string{}
	for i := range 60 {
		fields[strconv.Itoa(i)] = ""
	}
	blocked := make(chan struct{})
	s := newTestServer(ServerConfig{Memory: budget, Default: Processor{Ordered: true, Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		<-blocked
		return nil
	}}})
	p := dial(t, serve(t, s))
	defer close(blocked)
	for range requests {
		p.send(&protocol.Command{Code: codeEcho, ExtFields: fields})
	}
	if got := p.mustReceive(); got.Code != protocol.SystemBusy {
		t.Errorf("a request that does not fit: %v, want %v", got.Code, protocol.SystemBusy)
	}
	if used := s.MemoryUsed(); used < budget*3/8 || used > budget*5/8 {
		t.Errorf("%d bytes are counted, with a budget of %d", used, budget)
	}
}

// TestReadersOutlastLaterUploads promises that the server, when it needs memory, closes a client with an incomplete
// request before a client that is reading a large response. This holds even if the reading client has started earlier.
func TestReadersOutlastLaterUploads(t *testing.T) {
	s := newTestServer(ServerConfig{})
	reader, upload := newTestConn(t, s, "10.0.0.1"), newTestConn(t, s, "10.0.0.2")
	reader.responses.sending = &buffer{b: make([]byte, 12<<20)}
	reader.memory.sendingSince = time.Second
	upload.memory.arriving, upload.memory.arrivingSince = 8<<20, 2*time.Second
	if slow := s.slowConns(); len(slow) != 2 || slow[0].conn != upload {
		t.Errorf("the reader is closed first: %v", slow)
	}
	stuck := newTestConn(t, s, "10.0.0.3")
	stuck.responses.sending, stuck.memory.sendingSince = reader.responses.sending, 3*time.Second
	reader.responses.sent.Store(4 << 20)
	if slow := s.slowConns(); len(slow) != 3 || slow[1].conn != stuck {
		t.Errorf("the client that reads is closed before the one that does not: %v", slow)
	}
}

// TestLargeHeaders promises that a request with a huge header is refused, and that the server frees the memory of an
// answer with a huge header.
func TestLargeHeaders(t *testing.T) {
	p := dial(t, serve(t, newTestServer(ServerConfig{Default: Processor{Handle: echo}})))
	p.send(&protocol.Command{Code: codeEcho, ExtFields: map[string]string{"topic": strings.Repeat("t", protocol.MaxRequestHeader)}})
	p.mustEnd()

	control := strings.Repeat("\x01", 4<<20) // control characters, which need six bytes each in JSON
	for _, body := range []int{0, protocol.MaxFrame} {
		resp := &protocol.Command{Remark: control[:len(control)-body/8], Body: make([]byte, body)}
		b := new(buffer)
		if !b.append(resp, protocol.MaxFrame, new(memoryBudget)) {
			b.append(&protocol.Command{Remark: "too large"}, protocol.MaxFrame, new(memoryBudget))
		}
		if b.ownMemory() > 1000 {
			t.Errorf("%d bytes are kept for an answer of %d", b.ownMemory(), b.size())
		}
	}
}

// TestUnfinishedHandshakesMakeRoom promises that TLS handshakes which clients have begun, but not finished, count for
// the memory limit of the server. If the limit is exceeded, the server closes the connection with the oldest of these
// handshakes.
func TestUnfinishedHandshakesMakeRoom(t *testing.T) {
	const size, budget = 4 << 10, 1 << 20
	s := newTestServer(ServerConfig{Memory: budget, FirstRequest: time.Hour, Wrap: func(nc net.Conn) (net.Conn, error) {
		_, err := io.ReadFull(nc, make([]byte, 2*size))
		return nc, err
	}})
	addr := serve(t, s)
	oldest := dial(t, addr)
	oldest.write(make([]byte, size))
	eventually(t, "memory counted", func() bool { return s.MemoryUsed() >= size })
	for range budget / size {
		dial(t, addr).write(make([]byte, size))
	}
	oldest.mustEnd()
	eventually(t, "the budget kept", func() bool {
		s.awaitMemory(nil) // after a failed attempt to free memory, the server itself tries again only when clients send more
		return s.MemoryUsed() <= budget
	})
}

// TestSmallResponsesTakeLittleMemory promises that an unread small response does not keep the large buffer of an earlier
// answer in memory. The memory budget would not include this buffer.
func TestSmallResponsesTakeLittleMemory(t *testing.T) {
	s := newTestServer(ServerConfig{Default: Processor{Handle: echo}})
	c := newTestConn(t, s, "10.0.0.1")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses.busy = true // an earlier answer is still being written
	c.responses.pending = &buffer{b: make([]byte, 0, maxKeptBuffer)}
	c.responses.addLocked(&protocol.Command{}, protocol.NewResponse(protocol.Success, ""))
	if size := cap(c.responses.pending.b); size > uncounted {
		t.Errorf("the answer takes %d bytes of memory", size)
	}
}

// TestWaitingRequestsKeepNoLargeMaps covers small requests that follow requests with many header fields.
func TestWaitingRequestsKeepNoLargeMaps(t *testing.T) {
	var fields []string
	for i := range 64 {
		fields = append(fields, `"`+strconv.Itoa(i)+`":""`)
	}
	frame := func(header string) []byte {
		size := uint32(len(header))
		return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, 4+size), size), header...)
	}
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	addr := serve(t, newTestServer(ServerConfig{Default: Processor{
		Inline: func(_ *Conn, req *protocol.Command) (*protocol.Command, bool) {
			return new(protocol.Command), req.Code == 1
		},
		Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
			<-t.Context().Done()
			return nil
		},
		Ordered: true,
	}}))
	for _, end := range []string{`}}`, `},"extFields":{}}`} {
		p, before := dial(t, addr), heap()
		for range 1000 {
			p.write(slices.Concat(frame(`{"code":1,"extFields":{}}`), frame(`{"code":1,"extFields":{`+strings.Join(fields, ",")+end), frame(`{"code":2,"extFields":{}}`)))
			p.mustReceive()
			p.mustReceive()
		}
		if used := heap() - before; used > 2<<20 {
			t.Errorf("1000 small requests take %d bytes after headers that end with %s", used, end)
		}
	}
}

func TestDecodedTextsAreCounted(t *testing.T) {
	frame := make([]byte, 10_000)
	req := &protocol.Command{ExtFields: map[string]string{"value": strings.Repeat("\uFFFD", 9000)}}
	if size := sizeOfRequest(req, frame); size < 37_000 {
		t.Errorf("%d bytes are counted for a frame of 10,000 and a text of 27,000", size)
	}
}
