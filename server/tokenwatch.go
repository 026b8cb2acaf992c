package server

import (
	"context"
	"net/http"
	"os"
	"strings"
	"sync/atomic"

	"namesrv/admin/api"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/reload"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

// tokenWatcher serves the HTTP port with the token that --admin-token-file currently contains.
type tokenWatcher struct {
	cfg        *config.Config
	newHandler func(token string) http.Handler
	isFile     bool // false without a token, and for a pipe, which can be read only once
	warnings   loglimit.Limit

	reading reload.Runner
	current atomic.Pointer[tokenHandler]
}

// tokenHandler is the handler for one token.
type tokenHandler struct {
	http.Handler
	token  string
	valid  context.Context // ends when the token is replaced
	revoke context.CancelFunc
}

func watchToken(cfg *config.Config, token string, newHandler func(token string) http.Handler) *tokenWatcher {
	info, err := os.Stat(cfg.AdminTokenFile)
	w := &tokenWatcher{cfg: cfg, newHandler: newHandler, isFile: err == nil && info.Mode().IsRegular()}
	w.use(token)
	return w
}

func (w *tokenWatcher) use(token string) {
	next := &tokenHandler{Handler: w.newHandler(token), token: token}
	next.valid, next.revoke = context.WithCancel(context.Background())
	if old := w.current.Swap(next); old != nil {
		old.revoke()
	}
}

// ServeHTTP implements http.Handler.
func (w *tokenWatcher) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	w.current.Load().ServeHTTP(response, r)
}

// endingStreams ends event streams when the token is replaced, because they are authorized only once.
func (w *tokenWatcher) endingStreams(next http.Handler) http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Accept"), api.EventStream) {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(w.current.Load().valid, cancel)()
			r = r.WithContext(ctx)
		}
		next.ServeHTTP(response, r)
	})
}

// follow reloads the file until ctx ends.
func (w *tokenWatcher) follow(ctx context.Context) {
	for w.isFile && wait.Tick(ctx, keysInterval) {
		w.reading.Do(w.read)
	}
}

// read keeps the previous token if the file is missing or invalid, so that a mistake neither opens nor blocks the port.
func (w *tokenWatcher) read() {
	token, err := ReadToken(w.cfg.AdminTokenFile)
	switch {
	case err != nil && w.warnings.Allow(""):
		w.cfg.Logger.Warn("cannot reload --admin-token-file, so the previous token remains valid", "error", err)
	case err == nil && token != w.current.Load().token:
		w.use(token)
		w.cfg.Logger.Info("the admin token has changed", "file", w.cfg.AdminTokenFile)
	}
}
