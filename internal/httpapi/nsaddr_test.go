package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
)

// TestAddressServerAfterAStart promises that a peer does not return name server addresses before it has been ready,
// because they may be stale. It must return them while there is no leader, also after a restart.
func TestAddressServerAfterAStart(t *testing.T) {
	var a addressServer
	steps := []struct {
		name      string
		notReady  []string
		lastKnown bool
		responds  bool
	}{
		{"started", []string{"not caught up with a leader"}, false, false},
		{"no leader found", []string{"not caught up with a leader"}, true, true},
		{"catching up", []string{"not caught up with a leader"}, false, false},
		{"caught up", nil, false, true},
		{"leader lost", []string{"not caught up with a leader"}, false, true},
	}
	for _, step := range steps {
		if got := a.mayRespond(step.lastKnown, func() []string { return step.notReady }); got != step.responds {
			t.Errorf("%s: responds is %t", step.name, got)
		}
	}
}

func TestResolvedList(t *testing.T) {
	names := map[string]string{"ns1": "2001:db8::1 10.0.0.2 10.0.0.1", "six": "2001:db8::6", "mapped": "::ffff:10.0.0.9"}
	a := &addressServer{log: hclog.NewNullLogger()}
	a.lookup = func(_ context.Context, _, host string) (ips []netip.Addr, err error) {
		for text := range strings.FieldsSeq(cmp.Or(names[host], host)) {
			ip, err := netip.ParseAddr(text)
			if err != nil {
				return nil, errors.New("no such host")
			}
			ips = append(ips, ip)
		}
		return ips, nil
	}
	resolve := func(list string) string { return strings.Join(a.resolveAll(t.Context(), strings.Fields(list)), " ") }
	for list, want := range map[string]string{
		"ns1:9876 192.0.2.7:1 mapped:2": "10.0.0.1:9876 192.0.2.7:1 10.0.0.9:2",
		"six:9876 [2001:db8::7]:1":      "[2001:db8::6]:9876 [2001:db8::7]:1",
		"gone:9876 ns1:9876":            "10.0.0.1:9876",
		"ns1:9876 10.0.0.1:9876":        "10.0.0.1:9876",
		"gone:9876":                     "",
	} {
		if got := resolve(list); got != want {
			t.Errorf("%s: got %q, want %q", list, got, want)
		}
	}
	names["ns1"] = "10.0.0.3"
	if got := resolve("ns1:9876"); got != "10.0.0.3:9876" {
		t.Errorf("a name that moved: %q", got)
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
	log := new(Log)
	a := &addressServer{log: hclog.New(&hclog.LoggerOptions{Output: log})}
	a.lookup = func(context.Context, string, string) ([]netip.Addr, error) {
		if !resolves {
			return nil, errors.New("no such host")
		}
		return []netip.Addr{netip.MustParseAddr("10.0.0.1")}, nil
	}
	for i, now := range []bool{false, false, true, false, false} {
		resolves = now
		a.resolveAll(t.Context(), []string{"ns1:9876"})
		want := 1 + i/3 // one log line each time the host name stops resolving
		if got := strings.Count(log.String(), "failed to resolve"); got != want {
			t.Errorf("%d lines after question %d, want %d", got, i, want)
		}
	}
}

func TestOwnNameResolvesToLoopback(t *testing.T) {
	hosts := map[string]string{
		"host1": "127.0.1.1", "host2": "10.0.0.2", "localhost": "127.0.0.1", "127.0.0.1": "127.0.0.1",
	}
	a := &addressServer{lookup: func(_ context.Context, _, host string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr(hosts[host])}, nil
	}}
	for _, tc := range []struct{ advertised, connectedTo, want string }{
		{"host1:9877;host2:9876", "10.0.0.1", "10.0.0.1:9877;10.0.0.2:9876"},
		{"host1:9876", "2001:db8::1", "[2001:db8::1]:9876"},
		{"host1:9876", "127.0.0.1", "127.0.1.1:9876"},
		{"localhost:9876;127.0.0.1:9877", "10.0.0.1", "127.0.0.1:9876;127.0.0.1:9877"},
	} {
		local := &net.TCPAddr{IP: net.ParseIP(tc.connectedTo), Port: 9874}
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, local)
		if got := strings.Join(a.resolveAll(ctx, strings.Split(tc.advertised, ";")), ";"); got != tc.want {
			t.Errorf("%s through %s: got %q, want %q", tc.advertised, tc.connectedTo, got, tc.want)
		}
	}
}

// TestListenerAddresses promises that each member is listed with its own port.
func TestListenerAddresses(t *testing.T) {
	members := []api.Member{
		{Client: "a:1", Listeners: []api.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 2}}},
		{Client: "b:1", Listeners: []api.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 3}}},
		{Client: "without:1", Listeners: []api.Listener{{Name: "default", Port: 1}}},
	}
	if got, want := listenerAddresses("outside", members), []string{"a:2", "b:3"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
