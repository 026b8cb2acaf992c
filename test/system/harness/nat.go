package harness

import (
	"net"
	"os/exec"
	"slices"
	"strconv"
	"testing"
)

// firstSource is the number of the first address in a [Network] that a [NAT] uses as a source.
const firstSource = 100

// NAT is a further host of a [Network] whose connections reach the servers from another address than its own. The
// machine that runs the test can still connect to the host.
type NAT struct {
	Netns string // path of the host's Linux network namespace
	Host  string // the host's own IP address

	network *Network
	changes int // number of calls of ChangeSource
}

// StartNAT adds a host behind NAT to a network. A network can have only one.
func StartNAT(t *testing.T, n *Network) *NAT {
	t.Helper()
	NeedProgram(t, "ss", "iproute2")
	nat := &NAT{Netns: "/run/netns/" + n.hostNamespace(n.size), Host: n.address(n.size), network: n}
	t.Cleanup(func() {
		if err := runProgram("ip", "netns", "del", n.hostNamespace(n.size)); err != nil {
			t.Error(err)
		}
	})
	NeedFault(t, runPrograms(append(n.hostSteps(n.size), nat.claimSource(), nat.translate("-I", "POSTROUTING"))))
	return nat
}

// Source returns the address from which new connections of the host reach the servers.
func (nat *NAT) Source() string { return nat.network.address(firstSource + nat.changes) }

// ChangeSource gives the host a new source address, like a gateway that is replaced. The host gets a TCP reset when it
// sends over an older connection. The servers get no packet, so they regard these connections as open.
func (nat *NAT) ChangeSource(t *testing.T) {
	t.Helper()
	old := nat.Source()
	nat.changes++
	NeedFault(t, runPrograms([][]string{
		nat.claimSource(),
		nat.translate("-R", "POSTROUTING", "1"),
		nat.inside("iptables", "-w", "-A", "INPUT", "-m", "conntrack", "--ctrepldst", old, "!", "-i", "lo", "-j", "DROP"),
		nat.inside("iptables", "-w", "-A", "OUTPUT", "-p", "tcp", "-m", "conntrack", "--ctrepldst", old, "--ctdir", "ORIGINAL",
			"-j", "REJECT", "--reject-with", "tcp-reset"),
	}))
}

// Connected returns an error unless every server has an open connection from the present source address.
func (nat *NAT) Connected() error {
	for i := range nat.network.size {
		out, err := exec.Command("ss", "-N", nat.network.hostNamespace(i), "-Htn", "state", "established", "sport", "=", ":"+clientPort).Output()
		if err == nil {
			err = Contains(out, nat.Source())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// claimSource returns the command that lets the host receive packets for the present source address.
func (nat *NAT) claimSource() []string {
	return nat.inside("ip", "addr", "add", nat.Source()+"/24", "dev", "eth0")
}

// translate returns the command that inserts or replaces the rule for the present source address.
func (nat *NAT) translate(place ...string) []string {
	return slices.Concat(nat.inside("iptables", "-w", "-t", "nat"), place, []string{"-o", "eth0", "-j", "SNAT", "--to-source", nat.Source()})
}

func (nat *NAT) inside(command ...string) []string {
	return append([]string{"nsenter", "--net=" + nat.Netns}, command...)
}

// Addresses on the link between the gateway of a [Site] and its outside host. They are reserved for documentation.
const (
	GatewayHost = "192.0.2.1"
	outsideHost = "192.0.2.2"
)

// Site is a private network behind a gateway that forwards single ports, like a Docker host. The outside host has a
// route only to [GatewayHost], and the inner hosts have none to this address.
type Site struct {
	Inner   []SiteHost
	Outside SiteHost
	Machine string // IP address of the machine that runs the test, in the private network

	gateway SiteHost
}

// SiteHost is a simulated host of a [Site].
type SiteHost struct {
	Netns string // path of the host's Linux network namespace
	IP    string
}

func (h SiteHost) command(words ...string) []string {
	return append([]string{"nsenter", "--net=" + h.Netns}, words...)
}

// HasRoute reports whether the host has a route to an IP address.
func (h SiteHost) HasRoute(ip string) bool {
	return runProgram(h.command("ip", "route", "get", ip)...) == nil
}

// StartSite creates a site with the given number of inner hosts. This needs Linux and root.
func StartSite(t *testing.T, inner int) *Site {
	t.Helper()
	n := startNetwork(t, inner+1)
	host := func(i int) SiteHost { return SiteHost{"/run/netns/" + n.hostNamespace(i), n.address(i)} }
	outside := n.hostNamespace(inner + 1)
	s := &Site{Outside: SiteHost{"/run/netns/" + outside, outsideHost}, Machine: n.machineAddress(), gateway: host(inner)}
	for i := range inner {
		s.Inner = append(s.Inner, host(i))
	}
	NeedFault(t, runProgram("ip", "netns", "add", outside))
	t.Cleanup(func() {
		if err := runProgram("ip", "netns", "del", outside); err != nil {
			t.Error(err)
		}
	})
	NeedFault(t, runPrograms([][]string{
		s.gateway.command("ip", "link", "add", "eth1", "type", "veth", "peer", "name", "eth0", "netns", outside),
		s.gateway.command("ip", "addr", "add", GatewayHost+"/24", "dev", "eth1"),
		s.gateway.command("ip", "link", "set", "eth1", "up"),
		s.gateway.command("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"),
		s.gateway.command("iptables", "-w", "-t", "nat", "-A", "POSTROUTING", "-o", "eth0", "-j", "MASQUERADE"),
		s.Outside.command("ip", "addr", "add", outsideHost+"/24", "dev", "eth0"),
		s.Outside.command("ip", "link", "set", "eth0", "up"),
		s.Outside.command("ip", "link", "set", "lo", "up"),
	}))
	return s
}

// Forward forwards a port of the gateway to an address in the private network. It returns the address that the outside
// host must use.
func (s *Site) Forward(t *testing.T, port int, to string) string {
	t.Helper()
	NeedFault(t, runProgram(s.gateway.command("iptables", "-w", "-t", "nat", "-A", "PREROUTING", "-i", "eth1", "-p", "tcp",
		"--dport", strconv.Itoa(port), "-j", "DNAT", "--to-destination", to)...))
	return net.JoinHostPort(GatewayHost, strconv.Itoa(port))
}
