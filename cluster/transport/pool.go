package transport

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// Call sends a request to a member and waits for the response. The given address is that in the Raft configuration. The
// error wraps [ErrNotSent] if the member has certainly not received the request.
func (n *Network) Call(ctx context.Context, member, addr string, kind Kind, payload []byte) (Response, error) {
	l, err := n.outgoing.get(ctx, member, addr)
	if err != nil {
		return Response{}, fmt.Errorf("%w: %w", ErrNotSent, err)
	}
	return l.call(ctx, kind, payload)
}

// CallAddress sends a request to whichever peer answers at an address. Only requests of [KindIntroduce] and [KindAdmit]
// are allowed.
func (n *Network) CallAddress(ctx context.Context, addr string, kind Kind, payload []byte) (Response, error) {
	c, who, err := n.dial(ctx, addr, connRequests, "")
	if err != nil {
		return Response{}, err
	}
	l := newLink(c, who.clock, n.limits)
	var reader sync.WaitGroup
	reader.Go(l.read)
	defer reader.Wait()
	defer l.closeWith(errors.New("connection no longer needed"))
	return l.call(ctx, kind, payload)
}

// pool keeps one connection to each member, for requests. It opens a connection when it is needed.
type pool struct {
	network *Network
	wg      sync.WaitGroup

	mu     sync.Mutex // this mutex guards the fields below
	dials  map[target]*pooledLink
	closed bool
}

// pooledLink is the connection to one member, or the attempt to open it.
type pooledLink struct {
	wasUsed bool // since the last prune; guarded by the mutex of the pool

	done chan struct{} // this channel is closed when the fields below are set
	link *link
	err  error
}

// isUsable reports whether this connection is open or still being opened.
func (l *pooledLink) isUsable() bool {
	select {
	case <-l.done:
		return l.err == nil && !l.link.isBroken()
	default:
		return true
	}
}

// isIdle reports whether the attempt to connect has ended, and no request is in flight.
func (l *pooledLink) isIdle() bool {
	select {
	case <-l.done:
		return l.err != nil || l.link.isIdle()
	default:
		return false
	}
}

// get returns the connection to a member. If the connection is still being opened, the method waits for it.
func (p *pool) get(ctx context.Context, member, addr string) (*link, error) {
	c, err := p.open(member, addr)
	if err != nil {
		return nil, err
	}
	select {
	case <-c.done:
		return c.link, c.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// open begins to connect to a member, unless there is a usable connection. The attempt continues after its caller has
// given up: on a slow network, callers with short deadlines would otherwise never get a connection.
func (p *pool) open(member, addr string) (*pooledLink, error) {
	key := target{member, addr}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, ErrClosed
	}
	if c := p.dials[key]; c != nil && c.isUsable() {
		c.wasUsed = true
		return c, nil
	}
	c := &pooledLink{wasUsed: true, done: make(chan struct{})}
	if p.dials == nil {
		p.dials = make(map[target]*pooledLink)
	}
	p.dials[key] = c
	p.wg.Go(func() { p.run(c, member, addr) })
	return c, nil
}

// run connects to a member, and receives responses until the connection or the Network ends.
func (p *pool) run(c *pooledLink, member, addr string) {
	conn, who, err := p.network.dialMember(p.network.ctx, connRequests, member, addr)
	if err != nil {
		c.err = err
		close(c.done)
		return
	}
	c.link = newLink(conn, who.clock, p.network.limits)
	close(c.done)
	defer context.AfterFunc(p.network.ctx, func() { c.link.closeWith(ErrClosed) })()
	c.link.read()
}

// prune closes the connections to removed members and former addresses, unless they were used since the previous call:
// a member that lags behind also calls a leader that its configuration does not have yet.
func (p *pool) prune() {
	var obsolete []*pooledLink
	p.mu.Lock()
	for key, c := range p.dials {
		if !c.wasUsed && !p.network.isConfigured(key) && c.isIdle() {
			obsolete = append(obsolete, c)
			delete(p.dials, key)
		}
		c.wasUsed = false
	}
	p.mu.Unlock()
	for _, c := range obsolete {
		if c.link != nil {
			c.link.closeWith(errors.New("connection no longer needed"))
		}
	}
}

// close waits until all connections have ended. The Network must have been stopped before.
func (p *pool) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.wg.Wait()
}

// Connect opens a further connection to a member, on which no other request waits. The caller must call hangUp.
func (n *Network) Connect(ctx context.Context, member, addr string) (call func(context.Context, Kind, []byte) (Response, error), hangUp func(), err error) {
	c, who, err := n.dialMember(ctx, connRequests, member, addr)
	if err != nil {
		return nil, nil, err
	}
	l := newLink(c, who.clock, n.limits)
	var reader sync.WaitGroup
	reader.Go(l.read)
	return l.call, func() { l.closeWith(errors.New("connection no longer needed")); reader.Wait() }, nil
}

// CloseRaft closes all connections for Raft's messages. Raft then opens new ones, if it can.
func (n *Network) CloseRaft() { n.conns.closeRaft("") }
