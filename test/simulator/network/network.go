package network

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Network connects hosts.
type Network struct {
	mu        sync.Mutex // this mutex guards the fields below, and those of all hosts, processes and connections
	rng       *rand.Rand
	hosts     map[string]*Host // by name and by IP address
	cuts      []*Filter
	narrow    []*Filter // these drop only large packets
	refusals  []*Filter // cuts at which a firewall refuses connections
	firewalls []*firewall
	resolvers []*Resolver   // the newest counts
	distance  time.Duration // added to each packet between sites
	port      uint16        // the source port that was given out last
}

// Filter selects packets by their way.
type Filter func(from, to *Host) bool

// Host is one machine. Its name resolves to its address.
type Host struct {
	Name string
	Site int
	IP   netip.Addr

	net       *Network
	listeners map[uint16]*listener
	blocked   []uint16 // ports behind a firewall
}

// New returns a network without hosts. The seed decides the delays of packets.
func New(seed uint64) *Network {
	return &Network{rng: rand.New(rand.NewPCG(seed, 0)), hosts: make(map[string]*Host)}
}

// AddHost adds a machine to a site.
func (n *Network) AddHost(name string, site int) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	ip := netip.AddrFrom4([4]byte{192, 0, 2, byte(len(n.hosts)/2 + 1)})
	h := &Host{Name: name, Site: site, IP: ip, net: n, listeners: make(map[uint16]*listener)}
	n.hosts[name], n.hosts[ip.String()] = h, h
	return h
}

// SetRoundTrip adds latency between sites.
func (n *Network) SetRoundTrip(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.distance = d / 2
}

// Block makes a firewall drop the connections that other hosts open to a port.
func (h *Host) Block(port uint16) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.blocked = append(h.blocked, port)
}

type firewall struct {
	port  uint16
	drops Filter
}

// Firewall drops new connections to a port, until heal is called. Those that the receiver opens work in both directions.
func (n *Network) Firewall(port uint16, drops Filter) (heal func()) {
	return add(n, &n.firewalls, &firewall{port, drops})
}

// Admits reports whether the firewalls let one host connect to a port of another.
func (n *Network) Admits(from, to *Host, port uint16) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.admits(from, to, port)
}

func (n *Network) admits(from, to *Host, port uint16) bool {
	drops := func(f *firewall) bool { return f.port == port && f.drops(from, to) }
	return from == to || !slices.Contains(to.blocked, port) && !slices.ContainsFunc(n.firewalls, drops)
}

// Cut drops packets between different hosts, until heal is called.
func (n *Network) Cut(drops Filter) (heal func()) { return add(n, &n.cuts, &drops) }

// Refuse is like Cut, but new connections fail at once, as if nothing listened.
func (n *Network) Refuse(drops Filter) (heal func()) {
	pass, accept := n.Cut(drops), add(n, &n.refusals, &drops)
	return func() { pass(); accept() }
}

// Narrow is like Cut, but drops only packets with more than mtu bytes, and tells nobody.
func (n *Network) Narrow(drops Filter) (heal func()) { return add(n, &n.narrow, &drops) }

const mtu = 1400

// Resolver says what happens to each lookup of a name.
type Resolver struct {
	Delay time.Duration
	Fails bool
}

// Resolve makes all hosts use a resolver, until heal is called.
func (n *Network) Resolve(r Resolver) (heal func()) { return add(n, &n.resolvers, &r) }

func add[T any](n *Network, list *[]*T, item *T) (remove func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	*list = append(*list, item)
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		*list = slices.DeleteFunc(*list, func(other *T) bool { return other == item })
	}
}

// Linked reports whether all packets pass between two hosts, in both directions.
func (n *Network) Linked(a, b *Host) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.passes(a, b) && n.passes(b, a) && !n.isNarrow(a, b) && !n.isNarrow(b, a)
}

func (n *Network) passes(from, to *Host) bool {
	return from == to || !slices.ContainsFunc(n.cuts, func(drops *Filter) bool { return (*drops)(from, to) })
}

func (n *Network) isNarrow(from, to *Host) bool {
	return from != to && slices.ContainsFunc(n.narrow, func(drops *Filter) bool { return (*drops)(from, to) })
}

// delay returns how long the next packet travels.
func (n *Network) delay(from, to *Host) time.Duration {
	distance, least := time.Duration(0), 100*time.Microsecond
	if from.Site != to.Site {
		distance, least = n.distance, 2*time.Millisecond
	}
	return distance + least + time.Duration(n.rng.Int64N(int64(least)))
}
