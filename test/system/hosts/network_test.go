//go:build long

package hosts

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// site is three hosts whose peers know each other by names that only a DNS server on this machine resolves.
type site struct {
	hosts    []*harness.Host
	servers  []*process.Process
	dnsIP    string
	security string // flags
}

func newSite(t *testing.T) *site {
	byName := harness.StartHosts(t, "a", "b", "c")
	s := &site{hosts: []*harness.Host{byName["a"], byName["b"], byName["c"]}, security: "--peer-network-trusted"}
	s.dnsIP = strings.TrimSuffix(byName["a"].Address, "1") + "254"
	dns, err := net.ListenPacket("udp", s.dnsIP+":53")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dns.Close() })
	go serveDNS(dns, byName)
	return s
}

// serveDNS answers queries for the IPv4 addresses of a.test, b.test and c.test. Other queries get a response without records.
func serveDNS(conn net.PacketConn, hosts map[string]*harness.Host) {
	const header, query = 12, len("\x01a\x04test\x00") + 4
	for request := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(request)
		if err != nil {
			return
		}
		if n < header+query {
			continue
		}
		response := append([]byte{request[0], request[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, request[header:header+query]...)
		if h, isIPv4 := hosts[string(request[header+1])], request[header+query-3] == 1; h != nil && isIPv4 {
			response[7] = 1
			response = append(append(response, 0xc0, header, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4), netip.MustParseAddr(h.Address).AsSlice()...)
		}
		_, _ = conn.WriteTo(response, from)
	}
}

func (s *site) start(t *testing.T, resolvers ...string) {
	conf := harness.WriteFile(t, "resolv.conf", "nameserver "+strings.Join(resolvers, "\nnameserver ")+"\n")
	for _, h := range s.hosts {
		s.servers = append(s.servers, h.Start(t, h.Home, fmt.Sprintf(`mount --bind %s /etc/resolv.conf
			exec namesrv server --node-id %s --peer-listen 0.0.0.0:9875 --peer-advertise %[2]s.test:9875 %s \
				--bootstrap-expect 3 --join a.test:9875,b.test:9875,c.test:9875`, conf, h.Name, s.security)))
	}
}

// roles returns the index of the leader, and a follower.
func (s *site) roles(t *testing.T) (leader int, follower *harness.Host) {
	for i, h := range s.hosts {
		awaitWrite(t, h, 30*time.Second)
		if strings.Contains(s.servers[i].Stderr()+s.servers[i].Stdout(), "cluster: leading") {
			leader = i
		}
	}
	return leader, s.hosts[(leader+1)%3]
}

// awaitWrite writes a value that needs several packets.
func awaitWrite(t *testing.T, h *harness.Host, limit time.Duration) {
	began, put := time.Now(), rocketmq.PutKV("test", "large", time.Now().String()+strings.Repeat("x", 8000))
	harness.Eventually(t, limit, "a write at "+h.Name, func() error {
		return rocketmq.ErrorOf(rocketmq.Query(harness.Context(t, 2*time.Second), h.Address+":9876", put))
	})
	t.Logf("%s takes a write after %v", h.Name, harness.Since(began))
}

func awaitDoctor(t *testing.T, h *harness.Host, text string) {
	harness.Eventually(t, time.Minute, "the diagnosis at "+h.Name, func() error {
		_, said := h.Try(t, "namesrv doctor")
		return harness.Contains([]byte(said), text)
	})
}

func TestFirstResolverDropsQueries(t *testing.T) {
	s := newSite(t)
	for _, h := range s.hosts {
		h.Run(t, "iptables -w -A INPUT -p udp -d 127.0.0.1 --dport 53 -j DROP")
	}
	s.start(t, "127.0.0.1", s.dnsIP)
	awaitWrite(t, s.hosts[0], 20*time.Second)
	awaitDoctor(t, s.hosts[0], "DNS lookups are slow or failing")
}

func TestDNSDiesWithTheLeader(t *testing.T) {
	s := newSite(t)
	s.start(t, s.dnsIP)
	leader, follower := s.roles(t)
	for _, h := range s.hosts {
		h.Run(t, "iptables -w -A INPUT -p udp --sport 53 -j DROP")
	}
	s.hosts[leader].Run(t, "ip link set eth0 down")
	s.servers[leader].Kill()
	awaitWrite(t, follower, 10*time.Second)
	awaitDoctor(t, follower, "DNS lookups are slow or failing")
}

func TestLeaderLosesLargePackets(t *testing.T) {
	t.Run("plain", func(t *testing.T) { loseLargePackets(t, newSite(t), " is isolated") })
	t.Run("TLS", func(t *testing.T) {
		s := newSite(t)
		s.security = strings.Join(harness.SecretFlags(t), " ")
		loseLargePackets(t, s, " ")
	})
}

func loseLargePackets(t *testing.T, s *site, complaint string) {
	s.start(t, s.dnsIP)
	leader, follower := s.roles(t)
	for i, h := range s.hosts {
		from := s.hosts[leader].Address
		if i == leader {
			from = "0.0.0.0/0"
		}
		h.Run(t, "iptables -w -A INPUT -i eth0 -s "+from+" -m length --length 1401:65535 -j DROP")
	}
	awaitWrite(t, follower, 30*time.Second)
	awaitDoctor(t, follower, "Large packets are lost")
	awaitDoctor(t, s.hosts[leader], "Large packets are lost")
	harness.Eventually(t, time.Minute, "a failing health check", func() error {
		_, said := follower.Try(t, "namesrv cluster health 2>&1")
		return harness.Contains([]byte(said), s.hosts[leader].Name+complaint)
	})
}
