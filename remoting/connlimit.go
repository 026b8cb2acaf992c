package remoting

import (
	"cmp"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// connLimit limits the number of open connections. When the limit is reached, the server closes another connection for
// each new one, because idle clients must not lock out a broker or an administrator. It closes, in this order:
//
//  1. connections that have not sent a complete request, unless they are new
//  2. other connections
//  3. connections that Conn.Keep protects
//
// Within each group, the connection that has been unused for the longest time goes first.
type connLimit struct {
	open atomic.Int64

	mu     sync.Mutex          // this mutex guards the fields below
	next   []evictionCandidate // connections that are closed next to make room for new ones
	listed time.Duration       // time at which next was computed, counted from the start of the server
}

// The ranks of connections. If too many are open, those with the lowest rank are closed first.
const (
	rankSilent = iota // the client has not sent a complete request
	rankClient
	rankKept
)

// victimsLife is the maximum age of connLimit.next.
const victimsLife = time.Second

// Keep protects the connection. If the server must close connections to make room for new ones, it closes protected
// ones last. Use Keep for important clients, such as brokers. The connection also gets TCP keep-alive probes, which end
// it soon if the other machine has restarted.
func (c *Conn) Keep() {
	type prober interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
	if tcp, ok := c.raw.(prober); !c.keeping.Swap(true) && ok {
		_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true}) // the server also works without probes
	}
}

// rank returns the rank of a connection. A connection counts as new, and has time for its TLS handshake and its first
// request, until an eighth of ServerConfig.MaxConns have been accepted after it.
func (c *Conn) rank() int {
	switch {
	case c.keeping.Load():
		return rankKept
	case c.hasRequested.Load(), c.srv.lastID.Load()-c.id < uint64(c.srv.cfg.MaxConns/8):
		return rankClient
	}
	return rankSilent
}

// takePlace counts a new connection, and closes an old one if there are too many. It returns false if the new connection
// must be refused.
func (s *Server) takePlace() bool {
	l, most := &s.limit, int64(s.cfg.MaxConns)
	if l.open.Add(1) <= most || most == 0 {
		return true
	}
	s.warn("connections are closed to make room for new ones: raise --max-connections, and nofile if that is lower", "limit", most)
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.now()-l.listed > victimsLife {
		l.next = nil
	}
	for l.open.Load() > most {
		if len(l.next) == 0 {
			l.next, l.listed = s.victims(), s.now()
		}
		if len(l.next) == 0 { // other listeners have taken all places at this moment
			l.open.Add(-1)
			return false
		}
		if v := l.next[0]; v.conn.rank() <= v.rank {
			v.conn.shut(Evicted, nil)
		}
		l.next[0], l.next = evictionCandidate{}, l.next[1:]
	}
	return true
}

// evictionCandidate is a connection that may be closed to make room for a new one.
type evictionCandidate struct {
	conn   *Conn
	rank   int
	active int64 // when a byte was last read or written, counted from the start of the server
}

// victims returns the connections that the server closes next. To find them, it must compare all open connections, which
// is slow. Therefore the list is long enough for many new connections.
func (s *Server) victims() (found []evictionCandidate) {
	for _, c := range s.openConns() {
		if c.IsOpen() {
			found = append(found, evictionCandidate{conn: c, rank: c.rank(), active: c.active.Load()})
		}
	}
	slices.SortFunc(found, func(a, b evictionCandidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.active, b.active))
	})
	return slices.Clone(found[:min(len(found), s.cfg.MaxConns/64+1)])
}

// warn logs a warning, but the same text at most once a minute.
func (s *Server) warn(text string, fields ...any) {
	if s.warnings.Allow(text) {
		s.cfg.Logger.Warn(text, fields...)
	}
}
