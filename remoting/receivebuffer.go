package remoting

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
// sent more than just the length of the request.
//
// The memory budget counts this buffer until the connection ends, because TCP cannot take back the permission to send.
func (r *requestReader) growReceiveBuffer() {
	c := r.conn
	if r.frames.size <= largeRequest || len(r.frames.large) < readBuffer || c.memory.buffer > 0 {
		return
	}
	c.memory.setBuffer(largeReceiveBuffer)
	removePacketLimit(c.raw)
	setReceiveBuffer(c.raw, largeReceiveBuffer)
}
