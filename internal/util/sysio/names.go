package sysio

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	lookupLimit = 30 * time.Second       // a resolver waits 5 s for each server that drops queries
	freshWait   = 100 * time.Millisecond // how long a connection waits for a lookup if there are earlier addresses
	nextAddress = 150 * time.Millisecond // how long one address is tried before the next one is, too
	slowLookup  = 2 * time.Second
	maxNames    = 4096 // brokers can register any name
)

// CachingNetwork is a Network that does not depend on a working resolver for hosts that it has reached before. A lookup goes on after
// the connection that began it has given up, and its result serves the next one.
type CachingNetwork struct {
	Network
	ctx context.Context // ends all lookups

	mu     sync.Mutex // this mutex guards the field below, and all its values
	byHost map[string]*cachedName
}

type cachedName struct {
	addrs []netip.Addr  // of the last lookup that succeeded; the one that worked last comes first
	err   error         // of the last lookup
	took  time.Duration // of the last lookup
	began time.Time
	done  chan struct{} // closed when the running lookup ends; nil if there is none
}

// NewNames wraps a network, which can be nil.
func NewNames(ctx context.Context, network Network) *CachingNetwork {
	return &CachingNetwork{Network: OrKernel(network), ctx: ctx, byHost: make(map[string]*cachedName)}
}

// Dial implements Network. It tries all addresses of a host.
func (n *CachingNetwork) Dial(ctx context.Context, addr string) (net.Conn, error) {
	host, port, isName := splitName(addr)
	if !isName {
		return n.Network.Dial(ctx, addr)
	}
	e, done, isSlow := n.lookUp(host)
	addrs, lookupErr := n.await(ctx, e, done, isSlow)
	if len(addrs) == 0 {
		return nil, lookupErr
	}
	if deadline, ok := ctx.Deadline(); ok && isNotFound(lookupErr) { // leave callers with the same limit the time to learn this
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	c, worked, err := n.dialAny(ctx, addrs, port)
	if err != nil && lookupErr != nil {
		err = fmt.Errorf("%w; connecting to its last known address also failed: %w", lookupErr, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	e.addrs = withFirst(e.addrs, worked)
	return c, err
}

func splitName(addr string) (host, port string, isName bool) {
	host, port, err := net.SplitHostPort(addr)
	_, notIP := netip.ParseAddr(host)
	return host, port, err == nil && host != "" && notIP != nil
}

func isNotFound(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}

// withFirst returns a list that begins with the given address, if it has it at all.
func withFirst(addrs []netip.Addr, first netip.Addr) []netip.Addr {
	if at := slices.Index(addrs, first); at > 0 {
		return slices.Concat(addrs[at:at+1], addrs[:at], addrs[at+1:])
	}
	return addrs
}

// lookUp begins a lookup unless one is running.
func (n *CachingNetwork) lookUp(host string) (e *cachedName, done <-chan struct{}, isSlow bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if e = n.byHost[host]; e == nil {
		if len(n.byHost) == maxNames {
			clear(n.byHost)
		}
		e = new(cachedName)
		n.byHost[host] = e
	}
	if e.done == nil {
		e.done, e.began = make(chan struct{}), time.Now()
		go n.resolve(host, e)
	}
	return e, e.done, max(e.took, time.Since(e.began)) > freshWait
}

func (n *CachingNetwork) resolve(host string, e *cachedName) {
	ctx, cancel := context.WithTimeout(n.ctx, lookupLimit)
	defer cancel()
	addrs, err := n.LookupNetIP(ctx, "ip", host)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil && len(e.addrs) > 0 {
		addrs = withFirst(addrs, e.addrs[0])
	}
	if err == nil {
		e.addrs = addrs
	}
	close(e.done)
	e.err, e.took, e.done = err, time.Since(e.began), nil
}

// await returns the best addresses that it can get in time, and the error of the last lookup.
func (n *CachingNetwork) await(ctx context.Context, e *cachedName, done <-chan struct{}, isSlow bool) ([]netip.Addr, error) {
	n.mu.Lock()
	isKnown := len(e.addrs) > 0
	n.mu.Unlock()
	if isKnown {
		var cancel context.CancelFunc
		if ctx, cancel = context.WithTimeout(ctx, freshWait); isSlow {
			cancel()
		}
		defer cancel()
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(e.addrs) == 0 && e.err == nil {
		return nil, fmt.Errorf("its host name is still being resolved: %w", context.DeadlineExceeded)
	}
	return e.addrs, e.err
}

// dialAny returns the first connection that succeeds, or else the first error.
func (n *CachingNetwork) dialAny(ctx context.Context, addrs []netip.Addr, port string) (_ net.Conn, worked netip.Addr, first error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type attempt struct {
		conn net.Conn
		addr netip.Addr
		err  error
	}
	results, returned := make(chan attempt), make(chan struct{})
	defer close(returned)
	for begun, failed := 0, 0; failed < len(addrs); {
		var next <-chan time.Time
		if begun < len(addrs) {
			go func(addr netip.Addr) {
				c, err := n.Network.Dial(ctx, net.JoinHostPort(addr.Unmap().String(), port))
				select {
				case results <- attempt{c, addr, err}:
				case <-returned:
					if err == nil {
						c.Close()
					}
				}
			}(addrs[begun])
			begun, next = begun+1, time.After(nextAddress)
		}
		select {
		case <-next:
		case a := <-results:
			if a.err == nil {
				return a.conn, a.addr, nil
			}
			if failed++; first == nil {
				first = a.err
			}
		}
	}
	return nil, worked, first
}

// Trouble says what is wrong with the lookups of the host in an address, or returns "". It begins another one for the next call.
func (n *CachingNetwork) Trouble(addr string) (text string, doesNotExist bool) {
	host, _, isName := splitName(addr)
	if !isName {
		return "", false
	}
	e, _, _ := n.lookUp(host)
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case e.err != nil:
		return e.err.Error(), isNotFound(e.err)
	case e.took > slowLookup:
		return fmt.Sprintf("the DNS lookup of %s took %v", host, e.took.Round(time.Second)), false
	case e.done != nil && time.Since(e.began) > slowLookup:
		return fmt.Sprintf("the DNS lookup of %s is not getting a response", host), false
	}
	return "", false
}
