package remoting

// NewDetachedConn returns an open connection without a socket, for tests that call handlers directly.
func NewDetachedConn(id uint64) *Conn { return &Conn{id: id, host: "127.0.0.1", remote: "127.0.0.1:1"} }
