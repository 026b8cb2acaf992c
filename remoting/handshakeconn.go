package remoting

import "net"

// handshakeMemory is how many bytes of memory the server can need for each byte of a TLS handshake. This is the worst
// case: package crypto/tls turns the lists in the first message of a client into slices, and keeps them until the
// handshake is complete.
const handshakeMemory = 16

// handshakeBase is the memory in bytes that even the smallest TLS handshake needs once the server has answered: keys,
// buffers and a larger stack.
const handshakeBase = 64 << 10

// handshakeConn is the connection that the server passes to ServerConfig.Wrap. It gives the client the whole idle timeout to
// send the first byte, because some Java programs, such as RocketMQ's proxy, connect to all name servers but send
// requests to only one. A TLS handshake that has begun must be complete within ServerConfig.FirstRequest.
type handshakeConn struct {
	net.Conn
	requests *requestReader // sets the deadlines of the connection while Wrap runs; nil afterwards
	read     int            // number of bytes that ServerConfig.Wrap has read from the connection
	base     int            // handshakeBase if ServerConfig.Wrap has written to the connection, and otherwise 0
}

func (w *handshakeConn) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if n > 0 && w.requests != nil {
		w.requests.conn.touch()
		w.requests.startTimeout()
		w.read += n
		w.requests.conn.memory.setArriving(w.base + w.read*handshakeMemory)
	}
	return n, err
}

func (w *handshakeConn) Write(b []byte) (int, error) {
	if w.requests != nil {
		w.base = handshakeBase
		w.requests.conn.memory.setArriving(w.base + w.read*handshakeMemory)
	}
	return w.Conn.Write(b)
}

// Rest tells the server that the client has finished one step, for example a PROXY header, and may pause. Until the
// next byte arrives, the idle timeout applies instead of ServerConfig.FirstRequest. Only ServerConfig.Wrap may call
// Rest.
func (w *handshakeConn) Rest() {
	w.requests.partial = 0
	w.requests.extendDeadline()
}

// RestartDeadline gives the client the whole of ServerConfig.FirstRequest again, after the server has kept it waiting.
// Only ServerConfig.Wrap may call it.
func (w *handshakeConn) RestartDeadline() {
	w.requests.conn.touch()
	w.requests.partial = 0
	w.requests.startTimeout()
}

// NetConn returns the underlying connection, like the method of tls.Conn.
func (w *handshakeConn) NetConn() net.Conn { return w.Conn }
