//go:build system || long

package hostile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const mib = 1 << 20

// TestBrokenRequests promises that a server answers a broken request with an error or closes the connection, and that
// other connections are not affected.
func TestBrokenRequests(t *testing.T) {
	t.Setenv("GOMEMLIMIT", composeGoLimit) // the memory for large requests follows from this limit
	n := harness.StartNode(t, "n1")
	good := harness.Dial(t, n.Client)
	// This connection must work before and after the broken requests.
	harness.MustCall(t, good, rocketmq.ClusterInfo())
	t.Run("broken frames", func(t *testing.T) { brokenFrames(t, n) })
	t.Run("bad content", func(t *testing.T) { badContent(t, n) })
	t.Run("port probes", func(t *testing.T) { probePort(t, n) })
	t.Run("zip bomb", func(t *testing.T) { zipBomb(t, n) })
	// This comes last, because the server still works on its connections after they have closed.
	t.Run("announced sizes", func(t *testing.T) { announcedSizes(t, n) })
	harness.MustCall(t, good, rocketmq.ClusterInfo())
}

// frame returns a RocketMQ frame. Its first field should contain the length of the frame, and its second field the type
// and the length of the frame's header. Tests can pass wrong values for both.
func frame(total, header uint32, content string) []byte {
	b := binary.BigEndian.AppendUint32(nil, total)
	return append(binary.BigEndian.AppendUint32(b, header), content...)
}

// notFrames returns data that is not a valid RocketMQ frame. The keys of the map say what is wrong.
func notFrames() map[string][]byte {
	return map[string][]byte{
		"negative total":           frame(0xffffffff, 0, ""),
		"total above the limit":    frame(16*mib-3, 2, "{}"),
		"total below 4":            frame(3, 0, "xxx"),
		"header beyond the frame":  frame(6, 3, "{}"),
		"unknown header type":      frame(6, 5<<24|2, "{}"),
		"header is not JSON":       frame(9, 5, "hello"),
		"header is an array":       frame(6, 2, "[]"),
		"text after the header":    frame(8, 4, "{} x"),
		"short binary header":      frame(8, 1<<24|4, "abcd"),
		"HTTP":                     []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
		"deep nesting in a header": frame(4+2*100000, 2*100000, strings.Repeat(`[`, 100000)+strings.Repeat(`]`, 100000)),
	}
}

// brokenFrames sends data that is not a valid frame. The server must close the connection without a response.
func brokenFrames(t *testing.T, n *harness.Node) {
	for name, raw := range notFrames() {
		t.Run(name, func(t *testing.T) {
			nc := harness.DialTCP(t, n.Client)
			if _, err := nc.Write(raw); err != nil {
				t.Fatal(err)
			}
			_ = nc.SetReadDeadline(time.Now().Add(5 * time.Second))
			got, err := io.ReadAll(nc)
			if len(got) > 0 {
				t.Errorf("an answer: %q", got)
			}
			// The server closes the connection before it has read everything. It then sends a TCP reset, which is no
			// error here.
			if err != nil && !strings.Contains(err.Error(), "reset") {
				t.Errorf("the connection is still open: %v", err)
			}
		})
	}
}

// badContent sends valid RocketMQ frames whose header or body is wrong. The server must answer with an error.
func badContent(t *testing.T, n *harness.Node) {
	register := rocketmq.Registration{Cluster: "bad", Broker: "bad", Addr: "239.4.4.4:10911", Topics: []string{"bad1", "bad2"}}
	changed := func(change func(f *rocketmq.Frame)) *rocketmq.Frame {
		f := register.Frame()
		change(f)
		return f
	}
	withBody := func(f *rocketmq.Frame, body []byte) {
		f.Body, f.Fields["bodyCrc32"] = body, strconv.Itoa(int(crc32.ChecksumIEEE(body)&0x7fffffff))
	}
	tests := []struct {
		name    string
		request *rocketmq.Frame
		code    int
		remark  string
	}{
		{"unknown code", &rocketmq.Frame{Code: 31999}, rocketmq.NotSupported, " request type 31999 not supported"},
		{"wrong checksum", changed(func(f *rocketmq.Frame) { f.Fields["bodyCrc32"] = "12345" }), rocketmq.SystemError, "crc32 not match"},
		{"body cut short", changed(func(f *rocketmq.Frame) { withBody(f, f.Body[:len(f.Body)/2]) }), rocketmq.SystemError, ""},
		{"not compressed as claimed", changed(func(f *rocketmq.Frame) { f.Fields["compressed"] = "true" }), rocketmq.SystemError, ""},
		{"a length beyond the compressed body", changed(func(f *rocketmq.Frame) {
			f.Fields["compressed"] = "true"
			withBody(f, rocketmq.Deflate([]byte{0x7f, 0xff, 0xff, 0xff, '{', '}'}))
		}), rocketmq.SystemError, ""},
		{"no broker id", changed(func(f *rocketmq.Frame) { delete(f.Fields, "brokerId") }), rocketmq.SystemError, ""},
		{"no fields", &rocketmq.Frame{Code: rocketmq.CodeRegisterBroker}, rocketmq.SystemError, ""},
		{"no topic", &rocketmq.Frame{Code: rocketmq.CodeRoute}, rocketmq.TopicNotExist, "topic: null"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			response := harness.Query(t, n.Client, tt.request)
			if response.Code != tt.code || !strings.Contains(response.Remark, tt.remark) {
				t.Errorf("code %d %q, want %d %q", response.Code, response.Remark, tt.code, tt.remark)
			}
		})
	}
	if err := harness.Lacks(harness.Query(t, n.Client, rocketmq.ClusterInfo()).Body, register.Addr); err != nil {
		t.Errorf("a refused registration had an effect: %v", err)
	}
}

// probePort opens connections, sends up to two bytes over each, and closes them, like load balancers and port scanners.
// The server must close these connections, too.
func probePort(t *testing.T, n *harness.Node) {
	before := openFiles(t, n)
	for i := range 300 {
		nc, err := net.Dial("tcp", n.Client)
		if err != nil {
			t.Fatal(err)
		}
		if i%3 > 0 {
			_, _ = nc.Write([]byte{0, 0, 0}[:i%3])
		}
		nc.Close()
	}
	harness.Eventually(t, 10*time.Second, "all files closed", func() error {
		if now := openFiles(t, n); now > before {
			return fmt.Errorf("%d open files, but %d before the probes", now, before)
		}
		return nil
	})
}

// announcedSizes sends only the beginning of frames that announce a large size. The server may reserve memory for
// only a few of them.
func announcedSizes(t *testing.T, n *harness.Node) {
	const conns, allowed = 200, 100 * mib // all frames together announce 32 times the allowed memory
	before := residentBytes(t, n)
	for range conns {
		nc := harness.DialTCP(t, n.Client)
		if _, err := nc.Write(frame(16*mib-4, 1*mib, strings.Repeat(" ", 1000))); err != nil {
			t.Fatal(err)
		}
	}
	// This request gives the server time to read the incomplete frames.
	harness.Query(t, n.Client, rocketmq.ClusterInfo())
	if grown := residentBytes(t, n) - before; grown > allowed {
		t.Errorf("the memory grew by %d MiB for %d connections that sent 1 kB each", grown/mib, conns)
	}
}

// zipBomb sends a small compressed registration whose decompressed size is too large. The server must not decompress
// all of it.
func zipBomb(t *testing.T, n *harness.Node) {
	const inflated = 80 * mib
	bomb := rocketmq.Deflate(append(binary.BigEndian.AppendUint32(nil, inflated), make([]byte, inflated)...))
	before := residentBytes(t, n)
	f := rocketmq.Registration{Cluster: "bad", Broker: "bomb", Addr: "239.4.4.5:10911", Compressed: true}.Frame()
	f.Body, f.Fields["bodyCrc32"] = bomb, "0"
	for range 4 {
		if response := harness.Query(t, n.Client, f); response.Code != rocketmq.SystemError {
			t.Fatalf("code %d %q, want 1", response.Code, response.Remark)
		}
	}
	if grown := residentBytes(t, n) - before; grown > 300*mib {
		t.Errorf("the memory grew by %d MiB for a body of %d kB", grown/mib, len(bomb)/1024)
	}
}

// openFiles returns the number of files that a server has open.
func openFiles(t *testing.T, n *harness.Node) int {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join("/proc", strconv.Itoa(n.Process().Pid()), "fd"))
	if err != nil {
		t.Fatalf("process of %s: %v", n.ID, err)
	}
	return len(entries)
}

func residentBytes(t *testing.T, n *harness.Node) int {
	t.Helper()
	b, err := harness.ResidentBytes(n.Process().Pid())
	if err != nil {
		t.Fatalf("process of %s: %v", n.ID, err)
	}
	return b
}

// TestJavaTypesInJSON promises that a server ignores names of Java classes in a JSON body, and refuses a deeply nested
// body. Attackers use such bodies against servers that parse JSON with fastjson, a library for Java.
func TestJavaTypesInJSON(t *testing.T) {
	n := harness.StartNode(t, "n1")
	r := rocketmq.Registration{Cluster: "c", Broker: "typed", Addr: "239.3.3.3:10911", Topics: []string{"typed-1", "typed-2"}}
	send := func(change func(body []byte) []byte) *rocketmq.Frame {
		f := r.Frame()
		f.Body = change(f.Body)
		f.Fields["bodyCrc32"] = strconv.Itoa(int(crc32.ChecksumIEEE(f.Body) & 0x7fffffff))
		conn := harness.Dial(t, n.Client) // the connection stays open, so that the broker stays registered
		response, err := conn.Call(harness.Context(t, 10*time.Second), f)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	typed := 0
	response := send(func(body []byte) []byte {
		// Each JSON object in a registration begins with one of these keys. The test inserts the name of a Java class
		// before this key.
		for _, first := range []string{"filterServerList", "dataVersion", "counter", "attributes"} {
			object := []byte(`{"` + first + `"`)
			typed += bytes.Count(body, object)
			body = bytes.ReplaceAll(body, object, []byte(`{"@type":"com.sun.rowset.JdbcRowSetImpl","`+first+`"`))
		}
		return body
	})
	if typed != 6 || response.Code != rocketmq.Success {
		t.Errorf("%d objects with a Java type, want 6: code %d: %s", typed, response.Code, response.Remark)
	}
	for _, topic := range r.Topics {
		response := harness.Query(t, n.Client, rocketmq.RouteOf(topic))
		if err := harness.Contains(response.Body, r.Addr); err != nil {
			t.Error(err)
		}
		if err := harness.Lacks(response.Body, "@type"); err != nil {
			t.Error(err)
		}
	}
	const depth = 100_000
	for _, nest := range []string{"[", `{"a":`} {
		response := send(func(body []byte) []byte {
			return bytes.Replace(body, []byte(`{"filterServerList":`), []byte(`{"a":`+strings.Repeat(nest, depth)+`,"filterServerList":`), 1)
		})
		if response.Code != rocketmq.SystemError {
			t.Errorf("a body with %d times %q: code %d, want an error", depth, nest, response.Code)
		}
	}
	if err := harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf("typed-1")).Body, r.Addr); err != nil {
		t.Errorf("after the nested bodies: %v", err)
	}
}
