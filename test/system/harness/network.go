package harness

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Ports of the servers in a [Network]. All servers use the same ports, because each has its own IP address.
const (
	clientPort = "9876"
	peerPort   = "9875"
	adminPort  = "9874"
)

// networkToken is the token of the HTTP ports in a [Network].
const networkToken = "token-of-a-test-network"

// Network simulates hosts whose links can be cut or slowed down. Each host is a Linux network namespace. A bridge in
// another namespace connects the hosts to each other and to this machine. A Network needs Linux and root.
type Network struct {
	tag  string // prefix of the names of all Linux network namespaces
	net  string // first three bytes of all IP addresses, such as "198.18.7"
	size int    // number of simulated hosts
}

// NewNetwork creates a network with the given number of hosts, numbered from 0. The caller must end all processes in
// the hosts before it calls Close.
func NewNetwork(size int) (*Network, error) {
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: network namespaces need root", ErrUnable)
	}
	for _, program := range []string{"ip", "iptables", "nsenter", "tc"} {
		if _, err := exec.LookPath(program); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrUnable, err)
		}
	}
	routes, err := hostRoutes()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnable, err)
	}
	for _, subnet := range freeSubnets(routes) {
		ip := subnet.Addr().As4()
		n := &Network{
			tag:  fmt.Sprintf("ns%d-%d-", ip[1], ip[2]),
			net:  fmt.Sprintf("%d.%d.%d", ip[0], ip[1], ip[2]),
			size: size,
		}
		if err := runProgram("ip", "netns", "add", n.hubName()); err != nil {
			if _, statErr := os.Stat("/run/netns/" + n.hubName()); statErr == nil {
				continue // another test has just taken this name, and so these addresses
			}
			return nil, fmt.Errorf("%w: %w", ErrUnable, err)
		}
		if err := n.build(); err != nil {
			return nil, errors.Join(fmt.Errorf("%w: %w", ErrUnable, err), n.Close())
		}
		return n, nil
	}
	return nil, fmt.Errorf("%w: no subnet of %s is free of routes and other tests", ErrUnable, testRange)
}

// hubName returns the name of the Linux network namespace that contains the network bridge between the simulated hosts.
func (n *Network) hubName() string { return n.tag + "hub" }

// hostNamespace returns the name of the Linux network namespace of a simulated host.
func (n *Network) hostNamespace(i int) string { return n.tag + strconv.Itoa(i) }

// bridgePort returns the name of the network device that connects a simulated host to the network bridge.
func (n *Network) bridgePort(i int) string { return "p" + strconv.Itoa(i) }

// outsideDevice returns the name of the network device through which this machine reaches the simulated hosts.
func (n *Network) outsideDevice() string { return n.tag + "x" }

func (n *Network) address(i int) string { return n.net + "." + strconv.Itoa(i+1) }

// machineAddress returns the IP address at which the simulated hosts reach this machine.
func (n *Network) machineAddress() string { return n.net + ".254" }

func (n *Network) build() error {
	steps := [][]string{
		{"ip", "-n", n.hubName(), "link", "add", "br0", "type", "bridge"},
		{"ip", "-n", n.hubName(), "link", "set", "br0", "up"},
		{"ip", "link", "add", n.outsideDevice(), "type", "veth", "peer", "name", "out", "netns", n.hubName()},
		{"ip", "-n", n.hubName(), "link", "set", "out", "master", "br0", "up"},
		{"ip", "addr", "add", n.machineAddress() + "/24", "dev", n.outsideDevice()},
		{"ip", "link", "set", n.outsideDevice(), "up"},
	}
	for i := range n.size {
		steps = append(steps, n.hostSteps(i)...)
	}
	return runPrograms(steps)
}

// hostSteps returns the commands that create a simulated host and connect it to the network bridge.
func (n *Network) hostSteps(i int) [][]string {
	return [][]string{
		{"ip", "netns", "add", n.hostNamespace(i)},
		{"ip", "-n", n.hostNamespace(i), "link", "add", "eth0", "type", "veth", "peer", "name", n.bridgePort(i), "netns", n.hubName()},
		{"ip", "-n", n.hubName(), "link", "set", n.bridgePort(i), "master", "br0", "up"},
		{"ip", "-n", n.hostNamespace(i), "addr", "add", n.address(i) + "/24", "dev", "eth0"},
		{"ip", "-n", n.hostNamespace(i), "link", "set", "eth0", "up"},
		{"ip", "-n", n.hostNamespace(i), "link", "set", "lo", "up"},
	}
}

// AddHost adds a host without a server, and returns its number. Call it after [Network.NewCluster].
func (n *Network) AddHost() (int, error) {
	n.size++
	return n.size - 1, runPrograms(n.hostSteps(n.size - 1))
}

// Host returns the IP address and the network namespace of a host, so that a test can start a broker there.
func (n *Network) Host(i int) SiteHost {
	return SiteHost{IP: n.address(i), Netns: "/run/netns/" + n.hostNamespace(i)}
}

// Cut drops all packets from one host to another. Open connections stay open but transfer nothing.
func (n *Network) Cut(from, to int) error {
	return runProgram("nsenter", "--net=/run/netns/"+n.hostNamespace(to), "iptables", "-w", "-A", "INPUT", "-s", n.address(from), "-j", "DROP")
}

// CutAll drops all packets from each host of the first list to each host of the second list.
func (n *Network) CutAll(from, to []int) error {
	var errs []error
	for _, f := range from {
		for _, t := range to {
			if f != t {
				errs = append(errs, n.Cut(f, t))
			}
		}
	}
	return errors.Join(errs...)
}

// Isolate drops all packets between a host and the other hosts. The machine that runs the test can still reach the
// host.
func (n *Network) Isolate(host int) error {
	var errs []error
	for other := range n.size {
		if other != host {
			errs = append(errs, n.Cut(host, other), n.Cut(other, host))
		}
	}
	return errors.Join(errs...)
}

// Slow limits the link of a host to a speed in Mbit/s in each direction. Like a router, the link drops a packet that
// would have to wait for more than 200 ms.
func (n *Network) Slow(host, mbit int) error {
	limit := func(netns, device string) error {
		return runProgram("tc", "-n", netns, "qdisc", "replace", "dev", device, "root", "tbf", "rate", strconv.Itoa(mbit)+"mbit", "burst", "32k", "latency", "200ms")
	}
	return errors.Join(limit(n.hostNamespace(host), "eth0"), limit(n.hubName(), n.bridgePort(host)))
}

// Received returns how many bytes a host has received from the network, including packet headers.
func (n *Network) Received(host int) (int64, error) {
	out, err := exec.Command("ip", "-n", n.hubName(), "-s", "-j", "link", "show", "dev", n.bridgePort(host)).Output()
	if err != nil {
		return 0, err
	}
	var links []struct {
		Stats struct{ Tx struct{ Bytes int64 } } `json:"stats64"`
	}
	if err := json.Unmarshal(out, &links); err != nil || len(links) != 1 {
		return 0, fmt.Errorf("statistics of %s: %w: %s", n.bridgePort(host), err, out)
	}
	return links[0].Stats.Tx.Bytes, nil
}

// CountPeerTraffic starts to count the bytes on the connections between the servers, in both directions and with packet
// headers. The returned function returns one number for each host: the bytes on all connections that this host has
// opened. Do not use CountPeerTraffic together with [Network.Heal], which deletes some of the counters.
func (n *Network) CountPeerTraffic() (opened func() ([]int64, error), err error) {
	for i := range n.size {
		for _, rule := range [][]string{{"OUTPUT", "--dport"}, {"INPUT", "--sport"}} {
			if err := runProgram("nsenter", "--net=/run/netns/"+n.hostNamespace(i), "iptables", "-w", "-A", rule[0], "-p", "tcp", rule[1], peerPort); err != nil {
				return nil, err
			}
		}
	}
	return n.peerTraffic, nil
}

// peerTraffic returns the byte counters of the iptables rules that [Network.CountPeerTraffic] has added.
func (n *Network) peerTraffic() ([]int64, error) {
	total := make([]int64, n.size)
	for i := range total {
		out, err := exec.Command("nsenter", "--net=/run/netns/"+n.hostNamespace(i), "iptables", "-w", "-nvxL").Output()
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(out)) {
			var packets, bytes int64 // iptables prints these two numbers first for each rule
			if _, err := fmt.Sscan(line, &packets, &bytes); err == nil {
				total[i] += bytes
			}
		}
	}
	return total, nil
}

// Heal undoes all calls of [Network.Cut], so that all hosts can reach each other again.
func (n *Network) Heal() error {
	var errs []error
	for i := range n.size {
		errs = append(errs, runProgram("nsenter", "--net=/run/netns/"+n.hostNamespace(i), "iptables", "-w", "-F", "INPUT"))
	}
	return errors.Join(errs...)
}

// Close deletes the simulated hosts and their links.
func (n *Network) Close() error {
	// Delete the network device on this machine explicitly. The kernel would delete it together with the bridge, but
	// only later.
	_ = runProgram("ip", "link", "del", n.outsideDevice())
	var errs []error
	for i := range n.size {
		if _, err := os.Stat("/run/netns/" + n.hostNamespace(i)); err == nil {
			errs = append(errs, runProgram("ip", "netns", "del", n.hostNamespace(i)))
		}
	}
	return errors.Join(append(errs, runProgram("ip", "netns", "del", n.hubName()))...)
}

// NewCluster prepares a cluster with one server in each simulated host. It does not start the servers.
func (n *Network) NewCluster(binary, dir string, flags ...string) (*Cluster, error) {
	token := filepath.Join(dir, "token")
	if err := os.WriteFile(token, []byte(networkToken+"\n"), 0o600); err != nil {
		return nil, err
	}
	secret, err := NewSecret(binary, dir)
	if err != nil {
		return nil, err
	}
	c := &Cluster{}
	var peers []string
	for i := range n.size {
		peers = append(peers, n.address(i)+":"+peerPort)
	}
	for i := range n.size {
		enter := filepath.Join(dir, "enter-"+strconv.Itoa(i)) // exec replaces the shell by the server, so that signals reach the server
		script := fmt.Sprintf("#!/bin/sh\nexec nsenter --net=/run/netns/%s '%s' \"$@\"\n", n.hostNamespace(i), binary)
		if err := writeProgram(enter, script); err != nil {
			return nil, err
		}
		node, err := NewNode(enter, "n"+strconv.Itoa(i+1), dir, flags...)
		if err != nil {
			return nil, err
		}
		node.Client, node.Peer, node.Admin = n.address(i)+":"+clientPort, peers[i], n.address(i)+":"+adminPort
		node.token = networkToken
		node.AddFlags("--bootstrap-expect", strconv.Itoa(n.size), "--join", strings.Join(peers, ","), "--admin-token-file", token, "--peer-secret-file", secret)
		c.Nodes = append(c.Nodes, node)
	}
	return c, nil
}

// runPrograms runs commands one after the other, until one fails.
func runPrograms(steps [][]string) error {
	for _, step := range steps {
		if err := runProgram(step...); err != nil {
			return err
		}
	}
	return nil
}

func runProgram(words ...string) error {
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
