package remoting

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"namesrv/remoting/protocol"
)

// routeRequest returns the frame of a request for the route of a topic, as a Java client sends it.
func routeRequest() []byte {
	return protocol.AppendFrame(nil, &protocol.Command{
		Code: protocol.GetRouteInfoByTopic, Version: 459, Opaque: 12345,
		ExtFields: map[string]string{"topic": "load-topic-00042"},
	})
}

// routeBody is the body of each response in the benchmark. It is as large as the route of a topic on four brokers.
var routeBody = []byte(strings.Repeat("r", 850))

// BenchmarkRoute measures the server of this package and, for comparison, a minimal server that answers without
// decoding the requests. The minimal server shows how much of the time the network stack of this machine needs.
func BenchmarkRoute(b *testing.B) {
	for _, shape := range []struct{ conns, depth int }{{64, 1}, {16, 16}} {
		for _, s := range []struct {
			name  string
			start func(testing.TB) string
		}{{"server", startRouteServer}, {"bare", startBareServer}} {
			b.Run(fmt.Sprintf("%dx%d/%s", shape.conns, shape.depth, s.name), func(b *testing.B) {
				b.ReportAllocs()
				sendLoad(b, s.start(b), shape.conns, shape.depth)
			})
		}
	}
}

func startRouteServer(tb testing.TB) string {
	response := protocol.NewResponse(protocol.Success, "")
	response.Body = routeBody
	s := newTestServer(ServerConfig{Processors: map[protocol.Code]Processor{
		protocol.GetRouteInfoByTopic: {
			Handle: echo,
			Inline: func(_ *Conn, req *protocol.Command) (*protocol.Command, bool) {
				_, ok := req.Field("topic")
				return response, ok
			},
		},
	}})
	return serve(tb, s)
}

// startBareServer starts a server that answers every frame with the same bytes. It answers all frames of one read
// with one write.
func startBareServer(tb testing.TB) string {
	tb.Helper()
	response := protocol.NewResponse(protocol.Success, "")
	response.Body = routeBody
	frame := protocol.AppendFrame(nil, response)
	l := listen(tb)
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { bareServe(nc, frame) })
		}
	})
	tb.Cleanup(func() {
		_ = l.Close()
		wg.Wait()
	})
	return l.Addr().String()
}

func bareServe(nc net.Conn, response []byte) {
	defer func() { _ = nc.Close() }()
	var in, out []byte
	buf := make([]byte, 64<<10)
	for {
		n, err := nc.Read(buf)
		if err != nil {
			return
		}
		in, out = append(in, buf[:n]...), out[:0]
		rest := in
		for len(rest) >= 4 && len(rest) >= 4+int(binary.BigEndian.Uint32(rest)) {
			rest = rest[4+binary.BigEndian.Uint32(rest):]
			out = append(out, response...)
		}
		in = in[:copy(in, rest)]
		if _, err := nc.Write(out); err != nil {
			return
		}
	}
}

// sendLoad sends b.N requests. Its last arguments are the number of connections, and the number of unanswered requests
// on each of them.
func sendLoad(b *testing.B, addr string, conns, depth int) {
	b.Helper()
	request := routeRequest()
	clients := make([]net.Conn, conns)
	for i := range clients {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = nc.Close() }()
		clients[i] = nc
	}
	b.ResetTimer()
	var wg sync.WaitGroup
	for _, nc := range clients {
		wg.Go(func() {
			if err := exchangeFrames(nc, request, depth, b.N/conns+1); err != nil {
				b.Error(err)
			}
		})
	}
	wg.Wait()
	b.ReportMetric(float64((b.N/conns+1)*conns)/b.Elapsed().Seconds(), "req/s")
}

// exchangeFrames sends n requests over one connection and reads their responses. The third argument is the maximum number
// of unanswered requests.
func exchangeFrames(nc net.Conn, request []byte, depth, n int) error {
	window := []byte(strings.Repeat(string(request), depth))
	sent := min(depth, n)
	if _, err := nc.Write(window[:sent*len(request)]); err != nil {
		return err
	}
	buf := make([]byte, 64<<10)
	have, got := 0, 0
	for got < n {
		m, err := nc.Read(buf[have:])
		if err != nil {
			return err
		}
		have += m
		responses, at := 0, 0
		for have-at >= 4 && have-at >= 4+int(binary.BigEndian.Uint32(buf[at:])) {
			at += 4 + int(binary.BigEndian.Uint32(buf[at:]))
			responses++
		}
		have = copy(buf, buf[at:have])
		got += responses
		if more := min(responses, n-sent); more > 0 {
			sent += more
			if _, err := nc.Write(window[:more*len(request)]); err != nil {
				return err
			}
		}
	}
	if got != n {
		return io.ErrUnexpectedEOF
	}
	return nil
}
