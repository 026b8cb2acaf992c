package remoting

import (
	"context"
	"runtime"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// TestLargeHeadersAreEncodedOneByOne promises that a response with a large header waits while another one is encoded,
// because encoding takes many times the memory of the fields. Small answers do not wait.
func TestLargeHeadersAreEncodedOneByOne(t *testing.T) {
	const codeLarge = codeEcho + 1
	handled := make(chan struct{}, 1)
	large := func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		resp := protocol.NewResponse(protocol.Success, "")
		resp.ExtFields = map[string]string{"value": strings.Repeat("x", 1<<20)}
		handled <- struct{}{}
		return resp
	}
	s := newTestServer(ServerConfig{Processors: map[protocol.Code]Processor{
		codeEcho: {Handle: echo, Pool: NewPool("echo", 4, 4)}, codeLarge: {Handle: large, Pool: NewPool("large", 4, 4)},
	}})
	addr := serve(t, s)
	s.encoding.take(nil) // hold the lock, as if another large header were being encoded
	waiting, other := dial(t, addr), dial(t, addr)
	waiting.send(&protocol.Command{Code: codeLarge, Version: protocol.Version})
	<-handled
	for range 100 {
		other.send(&protocol.Command{Code: codeEcho, Version: protocol.Version})
		other.mustReceive()
	}
	if used := s.MemoryUsed(); used > 1<<20 {
		t.Errorf("%d bytes are in use: the large header was encoded at once", used)
	}
	s.encoding.release()
	if resp := waiting.mustReceive(); len(resp.ExtFields["value"]) != 1<<20 {
		t.Errorf("%d bytes in the field", len(resp.ExtFields["value"]))
	}
}

// TestUnreadLargeHeaders promises that the server does not encode answers with large headers before it can send them.
// Otherwise, a client that requests many such answers and reads none could use up the memory of the server.
func TestUnreadLargeHeaders(t *testing.T) {
	const responses, size = 300, 1 << 20
	resp := protocol.NewResponse(protocol.Success, "")
	resp.ExtFields = map[string]string{"value": strings.Repeat("x", size)}
	s := newTestServer(ServerConfig{HighWater: responses * size, Default: Processor{
		Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command { return resp },
	}})
	addr := serve(t, s)
	cmds := make([]*protocol.Command, responses)
	for i := range cmds {
		cmds[i] = &protocol.Command{Code: codeLarge, Version: protocol.Version}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	neverReading(t, addr, cmds...)
	eventually(t, "all answers are ready", func() bool { return s.MemoryUsed() >= (responses-1)*size })
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > responses*size/2 {
		t.Errorf("%d MiB were allocated for %d unread answers", (after.TotalAlloc-before.TotalAlloc)>>20, responses)
	}
}
