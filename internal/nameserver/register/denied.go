package register

import (
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// RecordDenial must be called when access control has denied a request, so that probes do not keep its broker routed.
func (h *Handlers) RecordDenial(c *remoting.Conn, req *protocol.Command) {
	if key, err := brokerKeyOf(req); err == nil {
		h.sessions.RecordDenial(key, c.ID())
	}
}
