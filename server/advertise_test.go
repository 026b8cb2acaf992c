package server

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sysio"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

// fixedRoutes is a network on which the given addresses lead to local listeners. It refuses all others.
type fixedRoutes struct {
	sysio.Network
	to map[string]string
}

func (r fixedRoutes) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if r.to[addr] == "" {
		return nil, sysio.ECONNREFUSED
	}
	return r.Network.Dial(ctx, r.to[addr])
}

type fixedMembers struct {
	listed     []api.Member
	areRefused bool
}

func (m fixedMembers) ListedWith() []api.Member { return m.listed }

func (m fixedMembers) OthersAreRefusedAt(context.Context, string) bool { return m.areRefused }

// serveRequests starts a client port that passes all requests to a handler, and returns its address.
func serveRequests(t *testing.T, handle remoting.Handler) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := remoting.NewServer(remoting.ServerConfig{
		Default: remoting.Processor{Pool: remoting.NewPool("test", 1, 10), Handle: handle},
		Idle:    func() time.Duration { return time.Minute },
		Memory:  remoting.DefaultMemory, Logger: hclog.NewNullLogger(),

		OnEvent:   func(remoting.EventKind, *remoting.Conn) {},
		OnRequest: func(_, _ protocol.Code, _ time.Duration) {},
	})
	go func() { _ = s.Serve(l) }()
	t.Cleanup(s.Close)
	return l.Addr().String()
}

func TestAdvertiseCheck(t *testing.T) {
	const all, stored = "0.0.0.0:9876", "stored:9876"
	unsupported := func(context.Context, *remoting.Conn, *protocol.Command) *protocol.Command {
		return protocol.NewResponse(protocol.RequestCodeNotSupported, "")
	}
	for _, tt := range []struct {
		name, listen, advertise string
		responder               string // at the advertised address
		othersConnect           bool   // to the advertised address
		other                   string // client address of another member
		want                    string // part of the problem
		isWithheld              bool
	}{
		{name: "the usual settings", listen: all, advertise: "n1:9876"},
		{name: "a forwarded port", listen: all, advertise: "n1:19876", responder: "self"},
		{name: "a proxy on its host", listen: "127.0.0.1:9876", advertise: "n1:9876", responder: "self"},
		{name: "hidden by NAT", listen: all, advertise: "public:9876"},
		{name: "a shared address behind NAT", listen: all, advertise: "public:9876", other: "public:9876"},
		{name: "forwarded by another peer's host", listen: all, advertise: "n2:19876", other: "n2:9876"},
		{name: "redirected for other hosts", listen: all, advertise: "n1:19876", othersConnect: true},
		{name: "a container for its host", listen: all, advertise: "127.0.0.1:9877", other: "n2:9876"},
		{name: "all on loopback", listen: all, advertise: "127.0.0.1:9876", responder: "self", other: "127.0.0.1:9877"},

		{name: "listens on loopback", listen: "127.0.0.1:9876", advertise: "n1:9876", want: "refused"},
		{name: "loopback for both", listen: "127.0.0.1:9876", advertise: "127.0.0.1:9876", other: "n2:9876", want: "loopback"},
		{name: "listens on another port", listen: "0.0.0.0:9976", advertise: "n1:9876", want: "refused"},
		{name: "another peer", listen: all, advertise: "n2:9876", responder: "n2", want: "node ID n2", isWithheld: true},
		{name: "another peer that is starting", listen: all, advertise: "n2:9876", other: "n2:9876", isWithheld: true},
		{name: "another peer that is new", listen: all, advertise: "n2:9876", isWithheld: true},
		{name: "staging", listen: all, advertise: "s1:9876", responder: "apache", want: "RocketMQ", isWithheld: true},
		{name: "the peer port", listen: all, advertise: "n1:9875", want: "peer port", isWithheld: true},
		{name: "the HTTP port", listen: all, advertise: "n1:9874", want: "HTTP port", isWithheld: true},
		{name: "loopback", listen: all, advertise: "127.0.0.1:9876", other: "n2:9876", want: "loopback", isWithheld: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			network := fixedRoutes{sysio.OrKernel(nil), make(map[string]string)}
			cfg := &config.Config{
				PeerAdvertise: hostport.Addr{Host: "n1", Port: 9875}, AdminAdvertise: hostport.Addr{Host: "n1", Port: 9874},
				Network: network, Logger: hclog.NewNullLogger(),
			}
			cfg.Listen, _ = hostport.Parse(tt.listen)
			cfg.Advertise, _ = hostport.Parse(tt.advertise)
			c := newAdvertiseCheck(cfg, network.Dial)
			handlers := map[string]remoting.Handler{
				"self": c.identify("n1"), "n2": newAdvertiseCheck(cfg, nil).identify("n2"), "apache": unsupported,
			}
			if tt.responder != "" {
				network.to[tt.advertise] = serveRequests(t, handlers[tt.responder])
			}
			members := []api.Member{{Peer: "n2:9875", Client: tt.other}}
			c.check(t.Context(), fixedMembers{members, !tt.othersConnect})
			if got := *c.problem.Load(); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("problem %q, want %q", got, tt.want)
			}
			if got := c.addressToAnnounce(t.Context(), stored, members); (got == stored) != tt.isWithheld {
				t.Errorf("announces %s", got)
			}
		})
	}
}
