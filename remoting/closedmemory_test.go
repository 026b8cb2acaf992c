package remoting

import (
	"context"
	"runtime"
	"testing"

	"namesrv/remoting/protocol"
)

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// blockedUntilEnd returns a processor whose requests run until the test ends.
func blockedUntilEnd(t *testing.T) Processor {
	return Processor{Ordered: true, Handle: func(context.Context, *Conn, *protocol.Command) *protocol.Command {
		<-t.Context().Done()
		return nil
	}}
}

// TestClosedConnectionKeepsNoFrame promises that an incomplete frame is freed when its connection ends, even if an
// earlier request is still running.
func TestClosedConnectionKeepsNoFrame(t *testing.T) {
	const size = 8 << 20
	addr := serve(t, newTestServer(ServerConfig{Default: blockedUntilEnd(t)}))
	frame := protocol.AppendFrame(nil, &protocol.Command{Body: make([]byte, size)})
	before := liveHeap()
	for range 8 {
		p := dial(t, addr)
		p.send(&protocol.Command{Flag: protocol.FlagOneWay})
		p.write(frame[:size])
		_ = p.nc.Close()
	}
	eventually(t, "the frames freed", func() bool { return liveHeap() < before+size })
}
