package admin

import (
	"net/http"
	"net/http/pprof"
	"strconv"

	"namesrv/admin/api"
)

// profileHandler serves the runtime profile with the given name, or the CPU profile for "cpu". The routes list each
// profile, because pprof's full set includes the command line, which can contain passwords.
//
// The pprof handlers extend the server's write deadline by the duration of the profile.
func profileHandler(name string) http.Handler {
	next := pprof.Handler(name)
	if name == "cpu" {
		next = http.HandlerFunc(cpuProfile)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Form = r.URL.Query() // otherwise pprof would also accept unchecked parameters from a multipart body
		if r.Form.Has("seconds") {
			seconds, err := strconv.Atoi(r.Form.Get("seconds"))
			if err != nil || seconds < 1 || seconds > api.MaxProfileSeconds {
				fail(w, failure(api.KindBadRequest, "seconds must be an integer from 1 to %d", api.MaxProfileSeconds))
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// cpuProfile ends the profile early when the server stops, so that it does not delay a graceful shutdown.
func cpuProfile(w http.ResponseWriter, r *http.Request) {
	ctx, release, err := KeepOpen(r)
	if err != nil {
		fail(w, asError(err))
		return
	}
	defer release()
	pprof.Profile(w, r.WithContext(ctx))
}
