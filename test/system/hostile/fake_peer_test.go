//go:build system || long

package hostile

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/disk"
	"namesrv/cluster/transport"
	"namesrv/fsm"
	"namesrv/test/system/harness"
)

// fakePeer speaks the protocol of the peer port, so that a test can send messages that no real server sends. It
// implements transport.LocalMember.
type fakePeer struct {
	network   *transport.Network
	id        disk.Identity
	addresses map[string]string // peer addresses by member ID

	status    atomic.Pointer[[]byte] // encoded answer to status requests; nil = refuse them like all other requests
	responses atomic.Int64           // number of answered status requests
}

// start listens at addr until the test ends. Without a TLS configuration, all connections use plain text.
func (f *fakePeer) start(t *testing.T, addr string, conf *tls.Config) {
	t.Helper()
	listener := harness.Listen(t, addr)
	f.network = transport.New(transport.Config{Listener: listener, Advertise: listener.Addr().String(), TLS: conf, RoundTrip: 5 * time.Second,
		Local: f, Logger: hclog.NewNullLogger(), Advise: func(error) string { return "" }})
	f.network.Start()
	t.Cleanup(f.network.Close)
}

func (f *fakePeer) Identity() (member, cluster string)     { return f.id.MemberID, f.id.UUID }
func (*fakePeer) Levels() (known, cluster uint32)          { return fsm.Level, 0 }
func (*fakePeer) CheckLevels(string, uint32, uint32) error { return nil }
func (*fakePeer) Disconnected(string)                      {}
func (*fakePeer) Committed() (*clusterpb.Position, bool)   { return nil, true }
func (*fakePeer) Contradicts(*clusterpb.Position) bool     { return false }
func (*fakePeer) Duplicated(*transport.DuplicateError)     {}

func (f *fakePeer) Address(member string) (addr string, ok bool) {
	addr, ok = f.addresses[member]
	return addr, ok
}

func (f *fakePeer) Serve(_ context.Context, req transport.Request) transport.Response {
	status := f.status.Load()
	if req.Kind != transport.KindStatus || status == nil {
		return transport.Response{Status: transport.StatusForbidden}
	}
	f.responses.Add(1)
	return transport.Response{Payload: *status}
}

// identityOf reads the member ID and the cluster UUID from the data directory of a server.
func identityOf(t *testing.T, n *harness.Node) (id disk.Identity) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.DataDir(), "identity.json"))
	if err == nil {
		err = json.Unmarshal(text, &id)
	}
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// logEntry returns the Raft log entry for a command of package fsm.
func logEntry(t *testing.T, command []byte) []byte {
	t.Helper()
	return marshal(t, &clusterpb.Envelope{Version: 1, Kind: clusterpb.Envelope_KIND_APP, Payload: command})
}

func marshal(t *testing.T, m proto.Message) []byte {
	t.Helper()
	raw, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
