package failover

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/transport"
)

// timeoutNetwork fails Connect with a timeout, after which the peer accepts TCP connections.
type timeoutNetwork struct {
	Network
	after time.Duration
	err   error
}

func (n timeoutNetwork) Connect(context.Context, string, string) (Call, func(), error) {
	time.Sleep(n.after)
	return nil, nil, n.err
}

func (timeoutNetwork) HangsUpInTurn(context.Context, string) bool { return true }

// TestOnlyHandshakeTimeoutMeansLostPackets covers a restarted pod, whose DNS record changes between two connections.
func TestOnlyHandshakeTimeoutMeansLostPackets(t *testing.T) {
	for _, tt := range []struct {
		name string
		err  error
		want []string
	}{
		{"TCP connection", &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}, nil},
		{"TLS handshake", fmt.Errorf("%w: %w", transport.ErrNoPeer, context.DeadlineExceeded), []string{"b"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			run(t, &fake{self: "a", leader: "a", others: others{"b": silent}}, func(t *testing.T, f *Failover) {
				p := f.Progress
				p.UsesTLS, p.Network = true, timeoutNetwork{after: p.Limits.Request, err: tt.err}
				p.echoTime(t.Context(), raft.Server{ID: "b"})
				if got := p.NarrowLinks(); !slices.Equal(got, tt.want) {
					t.Errorf("narrow links are %q, want %q", got, tt.want)
				}
			})
		})
	}
}
