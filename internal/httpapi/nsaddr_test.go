package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// TestAddressServerAfterAStart promises that a peer does not return name server addresses before it has been ready,
// because they may be stale. It must return them while there is no leader, also after a restart.
func TestAddressServerAfterAStart(t *testing.T) {
	f := serve(t, nil)
	f.cluster.addresses = []string{"10.0.0.1:9876"}
	steps := []struct {
		name      string
		notReady  []string
		lastKnown bool
		status    int
	}{
		{"started", []string{"not caught up with a leader"}, false, 503},
		{"no leader found", []string{"not caught up with a leader"}, true, 200},
		{"catching up", []string{"not caught up with a leader"}, false, 503},
		{"caught up", nil, false, 200},
		{"leader lost", []string{"not caught up with a leader"}, false, 200},
	}
	for _, step := range steps {
		f.cluster.notReady, f.cluster.lastKnown = step.notReady, step.lastKnown
		if status, text := send(t, "GET", f.url+"/rocketmq/nsaddr", "", nil); status != step.status {
			t.Errorf("%s: answered %d %q, want %d", step.name, status, text, step.status)
		}
	}
}

func TestClientAddress(t *testing.T) {
	tests := []struct {
		name, address string
		ips           []string
		want          string // expected address; "" if an error is expected
	}{
		{"an address", "10.0.0.1:9876", []string{"10.0.0.1"}, "10.0.0.1:9876"},
		{"IPv4 in IPv6", "[::ffff:10.0.0.1]:9876", []string{"::ffff:10.0.0.1"}, "10.0.0.1:9876"},
		{"the smallest", "ns1:9876", []string{"10.0.0.2", "10.0.0.1"}, "10.0.0.1:9876"},
		{"IPv4 first", "ns1:9876", []string{"2001:db8::1", "192.0.2.1"}, "192.0.2.1:9876"},
		{"loopback last", "ns1:9876", []string{"127.0.1.1", "2001:db8::1"}, "[2001:db8::1]:9876"},
		{"loopback alone", "ns1:9876", []string{"::1", "127.0.1.1"}, "127.0.1.1:9876"},
		{"no address", "ns1:9876", nil, ""},
		{"no port", "ns1", nil, ""},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			var ips []netip.Addr
			for _, ip := range tc.ips {
				ips = append(ips, netip.MustParseAddr(ip))
			}
			for range 2 {
				h := &addressServer{lookup: func(context.Context, string, string) ([]netip.Addr, error) { return slices.Clone(ips), nil }}
				got, err := h.resolveAddress(t.Context(), tc.address)
				if (err != nil) != (tc.want == "") || err == nil && got.String() != tc.want {
					t.Errorf("%v, %v; want %q", got, err, tc.want)
				}
				slices.Reverse(ips)
			}
		})
	}
}

// TestUnresolvedMemberIsLoggedOnce promises that repeated requests for the name server addresses do not fill the log.
func TestUnresolvedMemberIsLoggedOnce(t *testing.T) {
	resolves := false
	f := serve(t, func(cfg *Config) {
		cfg.Resolve = func(context.Context, string, string) ([]netip.Addr, error) {
			if !resolves {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.MustParseAddr("10.0.0.1")}, nil
		}
	})
	f.cluster.addresses = []string{"ns1:9876"}
	for i, now := range []bool{false, false, true, false, false} {
		resolves = now
		query(f, "GET", "/rocketmq/nsaddr", "localhost", nil)
		want := 1 + i/3 // one log line each time the host name stops resolving
		if got := strings.Count(f.log.String(), "failed to resolve"); got != want {
			t.Errorf("%d lines after question %d, want %d", got, i, want)
		}
	}
}

func TestOwnNameResolvesToLoopback(t *testing.T) {
	hosts := map[string]string{
		"host1": "127.0.1.1", "host2": "10.0.0.2", "localhost": "127.0.0.1", "127.0.0.1": "127.0.0.1",
	}
	f := serve(t, func(cfg *Config) {
		cfg.Token = "secret"
		cfg.Resolve = func(_ context.Context, _, host string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr(hosts[host])}, nil
		}
	})
	for _, tc := range []struct{ advertised, connectedTo, want string }{
		{"host1:9877;host2:9876", "10.0.0.1", "10.0.0.1:9877;10.0.0.2:9876"},
		{"host1:9876", "2001:db8::1", "[2001:db8::1]:9876"},
		{"host1:9876", "127.0.0.1", "127.0.1.1:9876"},
		{"localhost:9876;127.0.0.1:9877", "10.0.0.1", "127.0.0.1:9876;127.0.0.1:9877"},
	} {
		f.cluster.addresses = strings.Split(tc.advertised, ";")
		local := &net.TCPAddr{IP: net.ParseIP(tc.connectedTo), Port: 9874}
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, local)
		response := httptest.NewRecorder()
		f.handler.ServeHTTP(response, httptest.NewRequestWithContext(ctx, "GET", "/rocketmq/nsaddr", nil))
		if got := response.Body.String(); got != tc.want {
			t.Errorf("%s through %s: got %q, want %q", tc.advertised, tc.connectedTo, got, tc.want)
		}
	}
}
