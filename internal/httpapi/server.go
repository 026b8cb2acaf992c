package httpapi

import (
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
)

// HeaderTimeout is how long a client may take for its TLS handshake, and for the header of a request.
const HeaderTimeout = 5 * time.Second

// Other time limits of an HTTP connection. writeTimeout is the longest, because a list of routes can be large and the
// connection slow.
const (
	readTimeout  = 15 * time.Second
	writeTimeout = 60 * time.Second
	idleTimeout  = 2 * time.Minute
	maxConns     = 64
)

// NewServer returns an HTTP server that answers at most 64 requests at the same time, not counting health checks.
func NewServer(handler http.Handler, logger hclog.Logger) *http.Server {
	server := &http.Server{
		Handler:           toleratingHalfClose(handler),
		ReadHeaderTimeout: HeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    api.MaxHeaderBytes,
		ErrorLog:          logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	(&connLimit{max: maxConns, conns: make(map[net.Conn]*trackedConn)}).apply(server)
	return server
}
