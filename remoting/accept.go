package remoting

import (
	"errors"
	"net"
	"time"
)

// ErrServerClosed is returned by Serve after Close, Shutdown or CloseListeners.
var ErrServerClosed = errors.New("remoting server closed")

// acceptPause is the pause after the server could not accept a connection, usually for lack of file descriptors.
const acceptPause = 50 * time.Millisecond

// Serve accepts connections from l until the server stops, and then returns ErrServerClosed. If l is closed while the
// server is running, Serve returns the error of l.Accept. It ignores all other errors of l.Accept, such as a lack of
// file descriptors, and continues after a pause. It always closes l before it returns.
func (s *Server) Serve(l net.Listener) error { return s.ServeAs("", l) }

// ServeAs is like Serve, and gives the listener a name, see Conn.Listener.
func (s *Server) ServeAs(name string, l net.Listener) error {
	defer func() { _ = l.Close() }()
	if !s.track(l) {
		return ErrServerClosed
	}
	defer s.untrack(l)
	for {
		nc, err := l.Accept()
		switch {
		case err == nil:
			s.accept(nc, name)
		case s.isClosing():
			return ErrServerClosed
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			s.warn("cannot accept connections for now", "error", err)
			time.Sleep(acceptPause)
		}
	}
}

func (s *Server) track(l net.Listener) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		return false
	}
	s.listeners[l] = struct{}{}
	return true
}

func (s *Server) untrack(l net.Listener) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listeners, l)
}

func (s *Server) isClosing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closing
}

// accept starts the goroutine of a new connection. It calls newConn without holding Server.mu, because newConn calls
// functions of the ServerConfig, which may block.
func (s *Server) accept(nc net.Conn, listener string) {
	if !s.takePlace() {
		_ = nc.Close()
		return
	}
	c := newConn(s, nc)
	c.listener = listener
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closing {
		_ = nc.Close()
		s.limit.open.Add(-1)
		return
	}
	s.conns[c] = struct{}{}
	s.serving.Go(c.serve)
}

// forget removes a connection from Server.conns, the set of all connections, when the connection's goroutine ends.
func (s *Server) forget(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}
