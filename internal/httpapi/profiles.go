package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
	"strconv"
	"time"

	"github.com/google/pprof/profile"

	"namesrv/admin/api"
	"namesrv/internal/util/wait"
)

const (
	cpuProfile          = "cpu"
	defaultCPUPeriod    = 30 * time.Second
	profileWriteTimeout = time.Minute // starts when the recording ends
)

var errInterrupted = errors.New("recording interrupted: the client has closed the connection, or this peer is stopping")

// profileHandler serves the runtime profile with the given name, or the CPU profile. It takes the same parameters as
// net/http/pprof. Importing that package would expose profiles on an embedding program's http.DefaultServeMux.
func profileHandler(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		req, err := parseProfileRequest(name, r)
		if err != nil {
			fail(w, asError(err))
			return
		}
		ctx := r.Context()
		if req.period > 0 {
			var release func()
			if ctx, release, err = KeepOpen(r); err != nil { // a recording must not delay a graceful shutdown
				fail(w, asError(err))
				return
			}
			defer release()
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(req.period + profileWriteTimeout))
		}
		req.setHeaders(w.Header())
		out := &partialResponse{ResponseWriter: w}
		if err := req.write(ctx, out); err != nil {
			if out.hasBegun {
				abortResponse()
			}
			w.Header().Del("Content-Disposition")
			w.Header().Set("X-Go-Pprof", "1") // makes "go tool pprof" print the message
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
}

type profileRequest struct {
	name   string
	period time.Duration // how long to record; 0 for a snapshot
	debug  int           // see pprof.Profile.WriteTo
	runsGC bool
}

func parseProfileRequest(name string, r *http.Request) (profileRequest, error) {
	req, query := profileRequest{name: name}, r.URL.Query()
	if query.Has("seconds") {
		seconds, err := strconv.Atoi(query.Get("seconds"))
		if err != nil || seconds < 1 || seconds > api.MaxProfileSeconds {
			return req, failure(api.KindBadRequest, "seconds must be an integer from 1 to %d", api.MaxProfileSeconds)
		}
		req.period = time.Duration(seconds) * time.Second
	}
	if name == cpuProfile {
		req.period = cmp.Or(req.period, defaultCPUPeriod)
		return req, nil
	}
	gc, _ := strconv.Atoi(query.Get("gc"))
	req.runsGC = name == "heap" && gc > 0
	req.debug, _ = strconv.Atoi(query.Get("debug"))
	if req.period > 0 && req.debug != 0 {
		return req, failure(api.KindBadRequest, "seconds cannot be combined with debug")
	}
	return req, nil
}

func (p profileRequest) setHeaders(header http.Header) {
	if p.debug != 0 {
		header.Set("Content-Type", "text/plain; charset=utf-8")
		return
	}
	header.Set("Content-Type", "application/octet-stream")
	header.Set("Content-Disposition", "attachment")
}

func (p profileRequest) write(ctx context.Context, w io.Writer) error {
	switch {
	case p.name == cpuProfile:
		return p.writeCPU(ctx, w)
	case p.period > 0:
		return p.writeDelta(ctx, w)
	}
	return p.writeSnapshot(w)
}

func (p profileRequest) writeCPU(ctx context.Context, w io.Writer) error {
	var recorded bytes.Buffer
	if err := pprof.StartCPUProfile(&recorded); err != nil {
		return fmt.Errorf("cannot start the CPU profile: %w", err)
	}
	isComplete := wait.Sleep(ctx, p.period)
	pprof.StopCPUProfile()
	if !isComplete {
		return errInterrupted
	}
	_, err := recorded.WriteTo(w)
	return err
}

func (p profileRequest) writeSnapshot(w io.Writer) error {
	if p.runsGC {
		runtime.GC()
	}
	return pprof.Lookup(p.name).WriteTo(w, p.debug)
}

// writeDelta writes the difference between the snapshots at the start and the end of the period.
func (p profileRequest) writeDelta(ctx context.Context, w io.Writer) error {
	before, err := p.snapshot()
	if err != nil {
		return err
	}
	if !wait.Sleep(ctx, p.period) {
		return errInterrupted
	}
	after, err := p.snapshot()
	if err != nil {
		return err
	}
	before.Scale(-1)
	delta, err := profile.Merge([]*profile.Profile{before, after})
	if err != nil {
		return err
	}
	delta.TimeNanos, delta.DurationNanos = after.TimeNanos, after.TimeNanos-before.TimeNanos
	return delta.Write(w)
}

func (p profileRequest) snapshot() (*profile.Profile, error) {
	var encoded bytes.Buffer
	if err := p.writeSnapshot(&encoded); err != nil {
		return nil, err
	}
	return profile.Parse(&encoded)
}
