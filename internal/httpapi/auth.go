package httpapi

import (
	"crypto/hmac"
	"net"
	"net/http"
	"strings"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/internal/util/loglimit"
)

// authenticator decides who may use the HTTP port.
type authenticator struct {
	token  string // empty if none is required
	audit  hclog.Logger
	denied loglimit.Limit // limits the log lines about denied changes
}

// localOnly protects a server without a token. It refuses requests whose Host header is not localhost or a loopback
// address, on all paths of the HTTP port. Otherwise, a page in a browser on this machine could use the port through DNS
// rebinding.
func (g *authenticator) localOnly(next http.Handler) http.Handler {
	if g.token != "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !namesLoopback(r) {
			g.deny(w, r, failure(api.KindForbidden,
				"refused: host %q is not allowed, because a server without an admin token accepts only localhost "+
					"and 127.0.0.1: use one of them, or start the server with --admin-token-file", r.Host))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// protect refuses API requests without the right token, and those that a browser sends for a page of another site. If no
// token is configured, all programs on this machine can use the API.
func (g *authenticator) protect(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case fromOtherSite(r):
			g.deny(w, r, failure(api.KindForbidden, "refused: cross-origin requests are not allowed"))
		case !g.authorized(r):
			w.Header().Set("WWW-Authenticate", "Bearer")
			g.deny(w, r, failure(api.KindUnauthorized, "the token is missing or wrong"))
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// authorized reports whether a request contains the token of the server, or the server requires none. It compares the
// tokens in constant time. Otherwise, an attacker could guess the token from the response times, one character after
// another.
func (g *authenticator) authorized(r *http.Request) bool {
	if g.token == "" {
		return true
	}
	given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	return ok && hmac.Equal([]byte(given), []byte(g.token))
}

// deny answers a request with an error. It logs denied changes, but only one a minute for each client and reason,
// because a client can repeat them as fast as it likes.
func (g *authenticator) deny(w http.ResponseWriter, r *http.Request, why *api.Error) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	if r.Method != http.MethodGet && r.Method != http.MethodHead && g.denied.Allow(host+" "+string(why.Kind)) {
		g.audit.Info("change denied", "who", r.RemoteAddr, "call", r.Method+" "+r.URL.EscapedPath(), "result", string(why.Kind), "error", why.Message)
	}
	fail(w, why)
}
