package harness

import (
	"os/exec"
	"slices"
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
