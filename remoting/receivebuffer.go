package remoting

// Sizes of the kernel's buffer for the unread requests of one connection, in bytes. The kernel fills these buffers even
// while this process gets no CPU, so closing connections in time cannot limit them. Therefore they have fixed sizes.
//
// A client can send about half of the buffer in each round trip. The small size is enough for everything except large
// registrations over a slow network.
const (
	smallReceiveBuffer = 16 << 10
	largeReceiveBuffer = 256 << 10
)

// largeRequest is the size of a request, in bytes, above which its connection asks for a large receive buffer.
const largeRequest = 64 << 10

// growReceiveBuffer gives the connection a large receive buffer if a large request is arriving. All large buffers together
// may take half of ServerConfig.Memory. A connection keeps its buffer until it ends, because TCP cannot take back the
// permission to send.
func (r *requestReader) growReceiveBuffer() {
	if r.hasLargeBuffer || r.frames.size <= largeRequest {
		return
	}
	s := r.conn.srv
	select {
	case s.largeBuffers <- struct{}{}:
		r.hasLargeBuffer = true
		setReceiveBuffer(r.conn.raw, largeReceiveBuffer)
	default:
		s.warn("large requests arrive slowly: all large receive buffers are in use", "buffers", cap(s.largeBuffers))
	}
}

// releaseReceiveBuffer must be called after the connection is closed.
func (r *requestReader) releaseReceiveBuffer() {
	if r.hasLargeBuffer {
		<-r.conn.srv.largeBuffers
	}
}

// isThrottled reports whether a large request is arriving through a small receive buffer. If the client gives up now, this
// is the fault of the server.
func (r *requestReader) isThrottled() bool { return !r.hasLargeBuffer && r.frames.size > largeRequest }
