package remoting

import (
	"slices"
	"sync"
)

// Sizes of the kernel's buffer for the unread requests of one connection, in bytes. The kernel fills these buffers even
// while this process gets no CPU, so closing connections in time cannot limit them. Therefore they have fixed sizes.
//
// A client can send about half of the buffer in each round trip. The small size is enough for everything except large
// registrations.
const (
	smallReceiveBuffer = 16 << 10
	largeReceiveBuffer = 256 << 10
)

// largeRequest is the size of a request, in bytes, above which its connection gets a large receive buffer.
const largeRequest = 64 << 10

// growReceiveBuffer gives the connection a large receive buffer if a large request is arriving. The client must have
// sent more than just the length of the request. The connection keeps the buffer until it ends, because TCP cannot
// shrink a receive window that it has announced.
func (r *requestReader) growReceiveBuffer() {
	if r.hasLargeBuffer || r.frames.size <= largeRequest || len(r.frames.large) < readBuffer {
		return
	}
	r.hasLargeBuffer = true
	c, s := r.conn, r.conn.srv
	if victim := s.largeBuffers.add(c); victim != nil {
		victim.shut(Evicted, nil)
		s.warn("connections are closed: too many have a large receive buffer", "limit", s.largeBuffers.max, "closed", victim.Host(), "new", c.Host())
	}
	removePacketLimit(c.raw)
	setReceiveBuffer(c.raw, largeReceiveBuffer)
}

// largeBuffers limits the number of connections with a large receive buffer. A new one replaces an old one. Otherwise,
// a client could take all buffers, and distant brokers could not register in time.
type largeBuffers struct {
	max int

	mu    sync.Mutex // this mutex guards the field below
	conns []*Conn    // in the order in which they got their buffers
}

// add records a connection that gets a large buffer. If there are too many, it returns the one that the caller must
// close: the oldest. Conn.Keep protects a connection, unless the older half of all are protected. The newer half always
// stays, because it can contain a broker whose first registration is still arriving.
func (b *largeBuffers) add(c *Conn) (victim *Conn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.conns) >= max(b.max, 1) {
		at := max(0, slices.IndexFunc(b.conns[:len(b.conns)/2], func(old *Conn) bool { return !old.keeping.Load() }))
		victim = b.conns[at]
		b.conns = slices.Delete(b.conns, at, at+1)
	}
	b.conns = append(b.conns, c)
	return victim
}

// remove must be called when a connection with a large buffer has ended.
func (b *largeBuffers) remove(c *Conn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if at := slices.Index(b.conns, c); at >= 0 {
		b.conns = slices.Delete(b.conns, at, at+1)
	}
}
