package remoting

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/tlsutil/tlslimit"
	"namesrv/remoting/protocol"
)

func TestUnansweredNeedsAnOpenConnection(t *testing.T) {
	type dial = func(context.Context, string) (net.Conn, error)
	closingAfter := func(d time.Duration) dial {
		return func(context.Context, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			time.AfterFunc(d, func() { theirs.Close() })
			go func() { _, _ = io.Copy(io.Discard, theirs) }()
			return ours, nil
		}
	}
	withTLS := func(plain dial) dial {
		return func(ctx context.Context, addr string) (net.Conn, error) {
			nc, _ := plain(ctx, addr)
			defer nc.Close()
			_, err := tlslimit.Client(ctx, nc, &tls.Config{ServerName: "broker"}) // the other side never responds
			return nil, err
		}
	}
	deadHost := func(ctx context.Context, _ string) (net.Conn, error) { <-ctx.Done(); return nil, ctx.Err() }
	for name, tc := range map[string]struct {
		dial dial
		want bool
	}{
		"a paused process":           {closingAfter(time.Hour), true},
		"a paused process, with TLS": {withTLS(closingAfter(time.Hour)), true},
		"a closing proxy":            {closingAfter(time.Second), false},
		"a closing proxy, with TLS":  {withTLS(closingAfter(time.Second)), false},
		"a dead host":                {deadHost, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				c := newTestClient(t, ClientConfig{Dial: tc.dial, NoReuse: true})
				_, err := c.InvokeSync(ctx, "broker:10911", &protocol.Command{Code: codeEcho})
				if err == nil || errors.Is(err, ErrNoResponse) != tc.want {
					t.Errorf("got %v; want ErrNoResponse: %v", err, tc.want)
				}
			})
		})
	}
}
