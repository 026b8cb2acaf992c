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

func (c *handshakeConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && c.requests != nil {
		c.requests.conn.touch()
		c.requests.startTimeout()
		c.read += n
		c.requests.conn.memory.setArriving(c.base + c.read*handshakeMemory)
	}
	return n, err
}

func (c *handshakeConn) Write(b []byte) (int, error) {
	if c.requests != nil {
		c.base = handshakeBase
		c.requests.conn.memory.setArriving(c.base + c.read*handshakeMemory)
	}
	return c.Conn.Write(b)
}

// Rest tells the server that the client has finished one step, for example a PROXY header, and may pause. Until the
// next byte arrives, the idle timeout applies instead of ServerConfig.FirstRequest. Only ServerConfig.Wrap may call
// Rest.
func (c *handshakeConn) Rest() {
	c.requests.partial = 0
	c.requests.extendDeadline()
}

// RestartDeadline gives the client the whole of ServerConfig.FirstRequest again, after the server has kept it waiting.
// Only ServerConfig.Wrap may call it.
func (c *handshakeConn) RestartDeadline() {
	c.requests.conn.touch()
	c.requests.partial = 0
	c.requests.startTimeout()
}

// NetConn returns the underlying connection, like the method of tls.Conn.
func (c *handshakeConn) NetConn() net.Conn { return c.Conn }
