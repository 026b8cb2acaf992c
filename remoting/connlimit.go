package remoting

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// connLimit limits the number of open connections. When the limit is reached, the server closes another connection for
// each new one, so that a flood of connections does not lock out real clients and brokers. It closes, in this order:
//
//  1. connections without a complete request so far: first those from the address with the most such connections, and
//     of these the oldest. Up to an eighth of all connections count as group 2 instead, so that new clients have time
//     for a request
//  2. other connections: first those from the address with the most connections, and of these the one that is idle
//     longest
//  3. connections that Conn.Keep protects: first those from the address with the most connections, and of these the
//     newest
//
// If more than an eighth of all connections come from the same address, Conn.Keep does not protect these connections.
// Otherwise, an attacker could open thousands of connections and register a broker that does not exist over each of them,
// and no client could connect any more. An attacker can also use many addresses. Therefore Conn.Keep protects no
// connection if more than half are marked with it.
//
// Among addresses with equally many connections, those of brokers are still closed last.
type connLimit struct {
	max atomic.Int64 // maximum number of connections; 0 means no limit. A connection with TLS counts as tlsPlaces connections

	mu     sync.Mutex    // this mutex guards the fields below
	next   []victim      // connections that are closed next to make room for new ones
	listed time.Duration // time at which next was computed, counted from the start of the server
}

// The ranks of connections. If too many are open, those with the lowest rank are closed first.
const (
	rankSilent = iota // the client has not sent a complete request
	rankClient
	rankKept
)

// maxCrowd limits the protection by Conn.Keep. If more than 1/maxCrowd of all open connections come from the same
// address, these connections are not protected.
const maxCrowd = 8

// victimsLife is the maximum age of connLimit.next, the list of the connections that the server closes next to make
// room for new ones. When the list is older, the server makes a new one.
const victimsLife = time.Second

// Keep protects the connection. If the server must close connections to make room for new ones, it closes protected
// ones last. Use Keep for important clients, such as brokers.
func (c *Conn) Keep() { c.keeping.Store(true) }

func (c *Conn) rank() int {
	switch {
	case c.keeping.Load():
		return rankKept
	case c.asked.Load():
		return rankClient
	}
	return rankSilent
}

// tlsPlaces is how many connections without TLS can need as much memory as one with TLS.
const tlsPlaces = 3

// makeRoom closes connections until the remaining ones fit into the limit. It returns false if it cannot close enough.
//
// Callers add to Server.places before they call makeRoom. In the opposite order, two connections could see the same free
// place and both take it.
func (s *Server) makeRoom() bool {
	limit := s.limit.max.Load()
	if limit <= 0 || s.places.Load() <= limit {
		return true
	}
	s.limit.mu.Lock()
	defer s.limit.mu.Unlock()
	if s.now()-s.limit.listed > victimsLife {
		s.limit.next = nil
	}
	for s.places.Load() > limit {
		if s.limit.closeNextLocked() {
			continue
		}
		s.limit.next, s.limit.listed = s.victims(), s.now()
		if len(s.limit.next) == 0 {
			s.warn("connections are refused: as many as allowed are open, and none could be closed", "limit", limit)
			return false
		}
	}
	s.warn("connections are closed to make room for new ones: as many as allowed are open", "limit", limit)
	return true
}

// takePlace counts a new connection, and makes room for it. It returns false if the connection must be refused.
func (s *Server) takePlace() bool {
	s.places.Add(1)
	if !s.makeRoom() {
		s.places.Add(-1)
		return false
	}
	return true
}

// usesTLS must be called when the TLS handshake of a connection is complete. It returns false if the connection must be
// closed.
func (c *Conn) usesTLS() bool {
	c.mu.Lock()
	if !c.closed {
		c.srv.places.Add(int64(tlsPlaces - c.places))
		c.places = tlsPlaces
	}
	c.mu.Unlock()
	return c.srv.makeRoom() && c.IsOpen()
}

// closeNextLocked closes the first connection in the list connLimit.next. It skips connections that have already ended,
// and those whose rank has changed since the list was made, for example because the client has sent its first request.
// It returns false if the list contains no connection that can be closed.
func (l *connLimit) closeNextLocked() bool {
	for len(l.next) > 0 {
		v := l.next[0]
		l.next = l.next[1:]
		if v.conn.rank() == v.was && v.conn.shut(Evicted, nil) {
			return true
		}
	}
	return false
}

// victim is a connection that the server may close to make room for a new one. The other fields decide which victim is
// closed first.
type victim struct {
	conn     *Conn
	was      int   // rank of the connection when the server made the list of connections to close
	rank     int   // rank for sorting; connLimit explains when it is rankClient instead of the real rank
	sameHost int   // number of connections from the same address
	silent   int   // number of connections from the same address that have not sent a complete request
	active   int64 // when a byte was last read or written, counted from the start of the server
}

// victims returns the connections that the server closes next to make room for new ones. To find them, it must compare
// all open connections, which is slow. Therefore the list is long enough for many new connections.
func (s *Server) victims() []victim {
	conns := slices.DeleteFunc(s.openConns(), func(c *Conn) bool { return !c.IsOpen() }) // s.openConns also returns closed connections whose goroutines have not ended yet
	perHost, silent, kept := map[string]int{}, map[string]int{}, 0
	for _, c := range conns {
		perHost[c.Host()]++
		switch c.rank() {
		case rankSilent:
			silent[c.Host()]++
		case rankKept:
			kept++
		}
	}
	found := make([]victim, 0, len(conns))
	for _, c := range conns {
		v := victim{conn: c, was: c.rank(), sameHost: perHost[c.Host()], silent: silent[c.Host()], active: c.active.Load()}
		v.rank = v.was
		if v.rank == rankKept && (v.sameHost > len(conns)/maxCrowd || kept > len(conns)/2) {
			v.rank = rankClient
		}
		found = append(found, v)
	}
	spareNewcomers(found)
	slices.SortFunc(found, victim.compare)
	return slices.Clone(found[:min(len(found), int(s.limit.max.Load())/64+1)])
}

// spareNewcomers lets some connections without a request count as normal clients. A broker needs time for its TLS
// handshake and its first registration. If an attacker holds all other places, each new connection of the attacker would
// otherwise replace that of the broker, until the broker expires.
func spareNewcomers(all []victim) {
	var silent []*victim
	for i := range all {
		if all[i].rank == rankSilent {
			silent = append(silent, &all[i])
		}
	}
	slices.SortFunc(silent, func(a, b *victim) int { return b.compare(*a) })
	for _, v := range silent[:min(len(silent), len(all)/maxCrowd)] {
		v.rank = rankClient
	}
}

// compare returns a negative number if the connection v must be closed before w. Connections without a request are
// not compared by the time of the last received byte, because an attacker could influence it.
func (v victim) compare(w victim) int {
	switch {
	case v.rank != w.rank:
		return cmp.Compare(v.rank, w.rank)
	case v.rank == rankSilent:
		return cmp.Or(cmp.Compare(w.silent, v.silent), cmp.Compare(v.conn.id, w.conn.id))
	case v.sameHost != w.sameHost:
		return cmp.Compare(w.sameHost, v.sameHost)
	case (v.was == rankKept) != (w.was == rankKept):
		return cmp.Compare(v.was, w.was)
	case v.was == rankKept:
		return cmp.Compare(w.conn.id, v.conn.id)
	}
	return cmp.Compare(v.active, w.active)
}

// warn logs a warning, but the same text at most once a minute.
func (s *Server) warn(text string, fields ...any) {
	if s.warnings.Allow(text) {
		s.cfg.Logger.Warn(text, fields...)
	}
}

// minClosed is how many closed connections may have unfinished requests before the server can refuse further requests.
const minClosed = 1024

// isClogged reports whether the queue of a pool must count as full, because too many closed connections wait for their
// requests. Each of them keeps up to 30 kB, which neither the limit of connections nor the memory budget counts.
func (s *Server) isClogged(p *Pool) bool {
	closed := s.closed.Load()
	return closed > minClosed && closed > s.limit.max.Load()/4 && p.Queued() > p.workers
}
