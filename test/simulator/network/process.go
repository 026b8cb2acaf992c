package network

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"namesrv/internal/util/sysio"
)

// Process owns the sockets of one run of a program. It implements sysio.Network.
type Process struct {
	host    *Host
	conns   map[*Conn]struct{}
	killed  bool
	resumed chan struct{} // nil unless the process is paused
	held    []*Conn       // have data or a FIN to send after the pause

	delaysResponses bool
	rejects         bool // connections from other hosts
}

// Start returns a new process on the host.
func (h *Host) Start() *Process { return &Process{host: h, conns: make(map[*Conn]struct{})} }

// Kill closes all sockets, as the kernel does when a process ends. No others can be opened afterwards.
func (p *Process) Kill() { p.end((*Conn).close) }

// Vanish is like Kill, but tells nobody, as when the machine loses its power.
func (p *Process) Vanish() { p.end(func(c *Conn) { c.fail(net.ErrClosed) }) }

func (p *Process) end(each func(*Conn)) {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	p.killed = true
	p.resumeLocked()
	for c := range p.conns {
		each(c)
	}
	for _, l := range p.host.listeners {
		if l.owner == p {
			l.close()
		}
	}
}

// Pause keeps the process from receiving, sending and connecting, until Resume or its end. As after SIGSTOP, the kernel
// still accepts connections and acknowledges data.
func (p *Process) Pause() {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	if p.resumed == nil && !p.killed {
		p.resumed = make(chan struct{})
	}
}

// Resume ends a pause.
func (p *Process) Resume() {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	p.resumeLocked()
}

func (p *Process) resumeLocked() {
	if p.resumed == nil {
		return
	}
	close(p.resumed)
	p.resumed = nil
	for _, c := range p.held {
		c.isHeld = false
		c.send()
	}
	p.held = nil
	for c := range p.conns {
		c.readable.Broadcast()
	}
}

// IsPaused reports whether the process is paused.
func (p *Process) IsPaused() bool {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	return p.resumed != nil
}

// AwaitResume returns when the process is not paused.
func (p *Process) AwaitResume() {
	p.host.net.mu.Lock()
	resumed := p.resumed
	p.host.net.mu.Unlock()
	if resumed != nil {
		<-resumed
	}
}

// DelayResponses holds back incoming data on the connections that the process has dialed, until release is called.
// Requests from other processes still arrive, and so overtake the responses to its own.
func (p *Process) DelayResponses() (release func()) {
	set := func(delays bool) {
		p.host.net.mu.Lock()
		defer p.host.net.mu.Unlock()
		p.delaysResponses = delays
		for c := range p.conns {
			c.readable.Broadcast()
		}
	}
	set(true)
	return func() { set(false) }
}

// Reject makes a firewall reset the connections that other hosts have opened to the process, and refuse new ones.
// The process does not notice.
func (p *Process) Reject() {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	p.rejects = true
	for c := range p.conns {
		if !c.isDialed && c.other.owner.host != p.host {
			c.other.fail(sysio.ECONNRESET)
		}
	}
}

// Reset ends the connections between the process and a host at both ends. Data that has not arrived is lost.
func (p *Process) Reset(to *Host) {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	for c := range p.conns {
		if c.other.owner.host == to {
			c.fail(sysio.ECONNRESET)
			c.other.fail(sysio.ECONNRESET)
		}
	}
}

// ResetBlocked ends the connections that the process has accepted, but that a firewall would no longer admit.
func (p *Process) ResetBlocked() {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	for c := range p.conns {
		if !c.isDialed && !p.host.net.admits(c.other.owner.host, p.host, c.port) {
			c.fail(sysio.ECONNRESET)
			c.other.fail(sysio.ECONNRESET)
		}
	}
}

// Forget drops all further packets of the open connections to other hosts, as a proxy or NAT does that has lost its table.
func (p *Process) Forget() {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	for c := range p.conns {
		if c.other.owner.host != p.host {
			c.forgotten, c.other.forgotten = true, true
		}
	}
}

// LookupNetIP implements sysio.Network.
func (p *Process) LookupNetIP(ctx context.Context, _, name string) ([]netip.Addr, error) {
	var r Resolver
	n := p.host.net
	n.mu.Lock()
	if _, notIP := netip.ParseAddr(name); notIP != nil && len(n.resolvers) > 0 {
		r = *n.resolvers[len(n.resolvers)-1]
	}
	n.mu.Unlock()
	if r.Delay > 0 && sleep(ctx, r.Delay) != nil || r.Fails {
		return nil, &net.DNSError{Err: "i/o timeout", Name: name, IsTimeout: true}
	}
	h, err := p.resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	return []netip.Addr{h.IP}, nil
}

func (p *Process) resolve(_ context.Context, name string) (*Host, error) {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	if h := p.host.net.hosts[name]; h != nil {
		return h, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}

// Dial implements sysio.Network. Its result is a *Conn.
func (p *Process) Dial(ctx context.Context, addr string) (net.Conn, error) {
	p.AwaitResume()
	name, port := split(addr)
	ips, err := p.LookupNetIP(ctx, "ip", name)
	var to *Host
	if err == nil {
		to, err = p.resolve(ctx, ips[0].String())
	}
	for pause := time.Second; err == nil; pause *= 2 {
		if err = sleep(ctx, p.roundTrip(to)); err != nil {
			break
		}
		var c *Conn
		if c, err = p.connect(to, port); c != nil {
			return c, nil
		}
		if err == nil {
			err = sleep(ctx, pause)
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
}

func (p *Process) roundTrip(to *Host) time.Duration {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	return 2 * p.host.net.delay(p.host, to)
}

// connect sends one SYN. It returns neither a connection nor an error if a packet is lost.
func (p *Process) connect(to *Host, port uint16) (*Conn, error) {
	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	l := to.listeners[port]
	switch {
	case p.killed:
		return nil, net.ErrClosed
	case slices.ContainsFunc(n.refusals, func(refuses *Filter) bool { return (*refuses)(p.host, to) }):
		return nil, sysio.ECONNREFUSED
	case !n.passes(p.host, to) || !n.passes(to, p.host):
		return nil, nil
	case !n.admits(p.host, to, port):
		return nil, nil
	case l == nil, to != p.host && l.owner.rejects:
		return nil, sysio.ECONNREFUSED
	case len(l.backlog) == cap(l.backlog):
		return nil, nil
	}
	n.port = max(n.port+1, 32768)
	ours, theirs := newConn(p, n.port), newConn(l.owner, port)
	ours.other, theirs.other, ours.isDialed = theirs, ours, true
	ours.keepAlive()
	if l.keepsAlive {
		theirs.keepAlive()
	}
	l.backlog <- theirs
	return ours, nil
}

// Listen implements sysio.Network.
func (p *Process) Listen(options net.ListenConfig, addr string) (net.Listener, error) {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	_, port := split(addr)
	if p.killed || p.host.listeners[port] != nil {
		return nil, sysio.EADDRINUSE
	}
	l := &listener{owner: p, port: port, keepsAlive: options.KeepAlive >= 0, backlog: make(chan *Conn, 128)}
	p.host.listeners[port] = l
	return l, nil
}

type listener struct {
	owner      *Process
	port       uint16
	keepsAlive bool
	backlog    chan *Conn
}

func (l *listener) Accept() (net.Conn, error) {
	if c, open := <-l.backlog; open {
		l.owner.AwaitResume()
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Addr() net.Addr { return l.owner.addr(l.port) }

func (l *listener) Close() error {
	l.owner.host.net.mu.Lock()
	defer l.owner.host.net.mu.Unlock()
	l.close()
	return nil
}

func (l *listener) close() {
	if all := l.owner.host.listeners; all[l.port] == l {
		delete(all, l.port)
		close(l.backlog)
		for c := range l.backlog {
			c.close()
		}
	}
}

func (p *Process) addr(port uint16) net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(p.host.IP, port))
}

// split returns "" and 0 for a malformed address, at which nobody listens.
func split(addr string) (host string, port uint16) {
	host, digits, _ := net.SplitHostPort(addr)
	number, _ := strconv.ParseUint(digits, 10, 16)
	return host, uint16(number)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
