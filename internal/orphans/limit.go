package orphans

import (
	"net"
	"sync"
	"time"
)

// perMinute is the number of connections that a Limit allows to end normally in a minute.
const perMinute = 1000

// Limit bounds the number of orphans: if too many connections are closed in a short time, further ones are reset. A
// reset leaves nothing in the kernel, but drops undelivered data. The zero value is ready to use.
type Limit struct {
	mu     sync.Mutex // this mutex guards the fields below
	began  time.Time  // start of the present minute
	closed int        // number of connections that were closed in this minute
}

// BeforeClose must be called before a TCP connection is closed. It has no effect on other connections.
func (l *Limit) BeforeClose(nc net.Conn) {
	if tcp, ok := nc.(interface{ SetLinger(seconds int) error }); ok && l.isExceeded() {
		_ = tcp.SetLinger(0) // this fails only if the connection is closed already
	}
}

func (l *Limit) isExceeded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.began) > time.Minute {
		l.began, l.closed = time.Now(), 0
	}
	l.closed++
	return l.closed > perMinute
}

// NewListener returns a listener whose connections share a Limit. It resets each new connection for which admit
// returns false.
func NewListener(l *net.TCPListener, admit func(*net.TCPListener, *net.TCPConn) bool) net.Listener {
	return &listener{TCPListener: l, admit: admit}
}

type listener struct {
	*net.TCPListener
	limit Limit
	admit func(*net.TCPListener, *net.TCPConn) bool
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		tcp, err := l.AcceptTCP()
		if err != nil {
			return nil, err
		}
		if l.admit(l.TCPListener, tcp) {
			return &conn{TCPConn: tcp, limit: &l.limit}, nil
		}
		_, _ = tcp.SetLinger(0), tcp.Close()
	}
}

type conn struct {
	*net.TCPConn
	limit   *Limit
	closing sync.Once
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.closing.Do(func() { c.limit.BeforeClose(c.TCPConn) })
	return c.TCPConn.Close()
}
