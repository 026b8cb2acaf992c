package transport

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"namesrv/cluster/clusterpb"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testLocal is a [Local] for tests. It answers each request with a payload that contains the kind of the request.
type testLocal struct{ member, cluster string }

func (l testLocal) Identity() (string, string)               { return l.member, l.cluster }
func (l testLocal) Levels() (uint32, uint32)                 { return 1, 1 }
func (l testLocal) CheckLevels(string, uint32, uint32) error { return nil }
func (l testLocal) Address(string) (string, bool)            { return "", false }
func (l testLocal) Committed() (*clusterpb.Position, bool)   { return nil, true }
func (l testLocal) Contradicts(*clusterpb.Position) bool     { return false }
func (l testLocal) Duplicated(*DuplicateError)               {}
func (l testLocal) Disconnected(string)                      {}
func (l testLocal) Serve(_ context.Context, r Request) Response {
	return Response{Payload: []byte{byte(r.Kind)}}
}

// start opens the peer port of a member.
func start(t *testing.T, local LocalMember) *Network {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := New(Config{Listener: l, Advertise: l.Addr().String(), RoundTrip: 250 * time.Millisecond, Local: local,
		Logger: hclog.NewNullLogger(), Advise: func(error) string { return "" }})
	n.Start()
	t.Cleanup(n.Close)
	return n
}

func dialPort(t *testing.T, n *Network) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", n.cfg.Advertise)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(10 * time.Second))
	return c
}

func TestHandshakeRefuses(t *testing.T) {
	n := start(t, testLocal{"n1-1", "ours"})
	tests := map[string]struct {
		kind  byte
		hello *clusterpb.Hello
		want  string
	}{
		"another version":          {connRequests, &clusterpb.Hello{Version: 9, Cluster: "ours", To: "n1-1"}, "version"},
		"another receiver":         {connRequests, &clusterpb.Hello{Version: 1, Cluster: "ours", To: "n9-1"}, "this is member n1-1"},
		"another cluster":          {connRequests, &clusterpb.Hello{Version: 1, Cluster: "theirs", To: "n1-1"}, "of cluster ours"},
		"Raft without a cluster":   {connRaft, &clusterpb.Hello{Version: 1, To: "n1-1"}, "not been admitted"},
		"Raft without a receiver":  {connRaft, &clusterpb.Hello{Version: 1, Cluster: "ours"}, "not been admitted"},
		"member without a cluster": {connRequests, &clusterpb.Hello{Version: 1, To: "n1-1"}, "not been admitted"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			reply, err := exchangeHello(dialPort(t, n), tt.kind, tt.hello)
			if err != nil || !strings.Contains(reply.Error, tt.want) {
				t.Errorf("reply %q, %v; want something about %q", reply.GetError(), err, tt.want)
			}
		})
	}
}

// TestUntrustedRequests promises that a peer serves only two kinds of requests from a sender that is not a member:
// KindIntroduce and KindAdmit.
func TestUntrustedRequests(t *testing.T) {
	n := start(t, testLocal{"n1-1", "ours"})
	c := dialPort(t, n)
	if _, err := exchangeHello(c, connRequests, &clusterpb.Hello{Version: 1, From: "stranger"}); err != nil {
		t.Fatal(err)
	}
	for kind := range Kind(100) {
		want := StatusForbidden
		if kind == KindIntroduce || kind == KindAdmit {
			want = StatusOK
		}
		f := frame{id: uint64(kind), kind: byte(kind), deadline: time.Hour, payload: []byte("x")}
		if _, err := c.Write(f.encode()); err != nil {
			t.Fatal(err)
		}
		got, err := readFrame(c, maxFrame)
		if err != nil || got.id != f.id || Status(got.kind) != want {
			t.Errorf("kind %d: status %d of request %d, %v; want %d", kind, got.kind, got.id, err, want)
		}
	}
}

func TestGarbageIsNotAnswered(t *testing.T) {
	n := start(t, testLocal{"n1-1", "ours"})
	huge := binary.AppendUvarint([]byte{connRequests}, 1<<31)
	for name, garbage := range map[string][]byte{"HTTP": []byte("GET / HTTP/1.1\r\n\r\n"), "nothing": nil, "huge Hello": huge, "half": {connRaft, 3, 0}, "no protobuf": {connRequests, 3, 0xff, 0xff, 0xff}} {
		t.Run(name, func(t *testing.T) {
			c := dialPort(t, n)
			c.Write(garbage)
			c.(*net.TCPConn).CloseWrite()
			if got, _ := c.Read(make([]byte, 1)); got != 0 {
				t.Error("garbage was answered")
			}
		})
	}
}

func TestCall(t *testing.T) {
	a, b := start(t, testLocal{"a-1", "ours"}), start(t, testLocal{"b-1", "ours"})
	r, err := a.Call(t.Context(), "b-1", b.cfg.Advertise, KindStatus, nil)
	if err != nil || !bytes.Equal(r.Payload, []byte{byte(KindStatus)}) {
		t.Errorf("%v, %v", r, err)
	}
	if _, err := a.Call(t.Context(), "c-1", b.cfg.Advertise, KindStatus, nil); !errors.Is(err, ErrNotSent) {
		t.Errorf("a request to a member that is not there: %v", err)
	}
	ctx, cancel := context.WithDeadline(t.Context(), time.Now().Add(-time.Second))
	defer cancel()
	if _, err := a.Call(ctx, "b-1", b.cfg.Advertise, KindStatus, nil); !errors.Is(err, ErrNotSent) {
		t.Errorf("a request after its deadline: %v", err)
	}
	b.Close()
	if _, err := a.Call(t.Context(), "b-1", b.cfg.Advertise, KindStatus, nil); err == nil {
		t.Error("a closed peer has answered")
	}
}

// newcomer is a peer that belongs to a cluster only after the test has added it.
type newcomer struct {
	testLocal
	entered *atomic.Bool
}

func (n newcomer) Identity() (member, cluster string) {
	if !n.entered.Load() {
		return n.member, ""
	}
	return n.member, n.cluster
}

// TestCallBeforeTheReceiverIsAMember promises that requests to a new member succeed as soon as it belongs to the
// cluster, even if an earlier request has failed because it came too early.
func TestCallBeforeTheReceiverIsAMember(t *testing.T) {
	entered := new(atomic.Bool)
	a, b := start(t, testLocal{"a-1", "ours"}), start(t, newcomer{testLocal{"b-1", "ours"}, entered})
	call := func() (Response, error) { return a.Call(t.Context(), "b-1", b.cfg.Advertise, KindReadIndex, nil) }
	if _, err := call(); !errors.Is(err, ErrNotSent) {
		t.Errorf("before the receiver is a member: %v, want %v", err, ErrNotSent)
	}
	entered.Store(true)
	if r, err := call(); err != nil || r.Status != StatusOK {
		t.Errorf("after the receiver has become a member: status %d, %v", r.Status, err)
	}
}

// TestLateRequest promises that a request which arrives after its deadline is not served.
func TestLateRequest(t *testing.T) {
	n := start(t, testLocal{"n1-1", "ours"})
	c := dialPort(t, n)
	if _, err := exchangeHello(c, connRequests, &clusterpb.Hello{Version: 1, Cluster: "ours", To: "n1-1"}); err != nil {
		t.Fatal(err)
	}
	f := frame{id: 1, kind: byte(KindPropose), deadline: 1}
	if _, err := c.Write(f.encode()); err != nil {
		t.Fatal(err)
	}
	if got, err := readFrame(c, maxFrame); err != nil || Status(got.kind) != StatusLate {
		t.Errorf("status %d, %v", got.kind, err)
	}
}

// TestUntrustedConnectionsAreLimited promises that connections from outside the cluster cannot use up all file
// descriptors.
func TestUntrustedConnectionsAreLimited(t *testing.T) {
	n := start(t, testLocal{"n1-1", "ours"})
	oldest := dialPort(t, n)
	for range 2 * maxUntrusted {
		dialPort(t, n)
	}
	oldest.SetReadDeadline(time.Now().Add(handshakeTimeout / 2))
	if _, err := oldest.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the oldest connection is still open: %v", err)
	}
}

// TestSilentConnectionsLeaveRoomForMembers promises that a member can connect while silent connections take all places,
// and that further ones do not close its connection.
func TestSilentConnectionsLeaveRoomForMembers(t *testing.T) {
	n, member := start(t, testLocal{"n1-1", "ours"}), start(t, testLocal{"n2-1", "ours"})
	for range maxUntrusted {
		dialPort(t, n)
	}
	c, _, err := member.dial(t.Context(), n.cfg.Advertise, connRaft, "n1-1")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	accepted := <-n.raft
	defer accepted.Close()
	first := dialPort(t, n)
	for range maxUntrusted {
		dialPort(t, n)
	}
	if _, err := first.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a silent connection is still open: %v", err)
	}
	if _, err := accepted.Write([]byte{1}); err != nil {
		t.Errorf("the connection of the member: %v", err)
	}
}

// TestFrameMemory promises that memory for a large frame is allocated only as its bytes arrive. Otherwise, anyone could
// use up the memory by announcing large frames.
func TestFrameMemory(t *testing.T) {
	want := frame{id: 1, kind: byte(KindMessage), payload: bytes.Repeat([]byte("x"), 300_000)}
	got, err := readFrame(iotest.HalfReader(bytes.NewReader(want.encode())), maxFrame)
	if err != nil || !bytes.Equal(got.payload, want.payload) {
		t.Fatalf("%d bytes, %v", len(got.payload), err)
	}

	announced := binary.BigEndian.AppendUint32(nil, maxFrame)
	announced = append(announced, make([]byte, 1000)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	const frames = 100
	for range frames {
		if _, err := readFrame(bytes.NewReader(announced), maxFrame); err == nil {
			t.Fatal(err)
		}
	}
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / frames; each > 64<<10 {
		t.Errorf("%d bytes were allocated for a frame of which 1 kB has arrived", each)
	}
}

func FuzzReadFrame(f *testing.F) {
	valid := frame{id: 1, kind: byte(KindTerm), deadline: time.Second, payload: []byte("x")}
	f.Add(valid.encode())
	f.Add([]byte{0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, raw []byte) {
		got, err := readFrame(bytes.NewReader(raw), maxFrame)
		if err == nil && !bytes.HasPrefix(raw, got.encode()[:12]) {
			t.Errorf("read %x, wrote %x", raw, got.encode())
		}
	})
}

// TestRequestsAreLimitedInBytes promises that the leader shortens AppendEntries requests that are too large for a slow
// network. A log entry that is larger than the limit is sent alone. The leader reads at most one log entry more than it
// sends.
func TestRequestsAreLimitedInBytes(t *testing.T) {
	const part = 10
	tests := map[string]struct {
		sizes []int
		sent  int
	}{
		"nothing":       {nil, 0},
		"small":         {[]int{1, 1, 1}, 3},
		"just enough":   {[]int{part, part, part, part}, 4},
		"one byte more": {[]int{part, part, part, part + 1}, 3},
		"large":         {[]int{3 * part, 3 * part, 3 * part}, 1},
		"too large":     {[]int{5 * part, 10}, 1},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			req, read := new(raft.AppendEntriesRequest), 0
			for i := range tt.sizes {
				req.Entries = append(req.Entries, &raft.Log{Index: uint64(i + 1)})
			}
			cfg := RaftConfig{MaxAppendBytes: 4 * part, Complete: func(l *raft.Log) (*raft.Log, error) {
				read++
				return &raft.Log{Index: l.Index, Data: make([]byte, tt.sizes[l.Index-1])}, nil
			}}
			if err := cfg.complete(req); err != nil || len(req.Entries) != tt.sent || read > tt.sent+1 {
				t.Errorf("%d entries are left, and %d were read: want %d; error %v", len(req.Entries), read, tt.sent, err)
			}
			for i, l := range req.Entries {
				if len(l.Data) != tt.sizes[i] {
					t.Errorf("entry %d has %d bytes", i, len(l.Data))
				}
			}
		})
	}
}

func TestTermCheck(t *testing.T) {
	for _, tt := range []struct {
		own, term uint64
		ok        bool
	}{
		{0, math.MaxUint64, true}, // a new member has term 0 and accepts any term
		{5, 4, true}, {5, 5 + maxTermJump, true}, {5, 6 + maxTermJump, false}, {math.MaxUint64, 1, true},
	} {
		c := &termCheck{own: func() uint64 { return tt.own }, warn: func(string, string, error, ...any) {}}
		if err := c.check(tt.term, "n9"); (err == nil) != tt.ok {
			t.Errorf("term %d at a member in %d: %v", tt.term, tt.own, err)
		}
	}
}
