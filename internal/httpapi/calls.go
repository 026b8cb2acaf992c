package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
)

// callRunner runs API calls with what they have in common: timeouts, size limits, error responses and the audit log.
type callRunner struct {
	Config
	peerStatus func() api.Status
	audit      hclog.Logger
	lists      chan struct{} // one element for each client that is receiving a long list, see fewAtATime
}

func newCalls(cfg Config, peerStatus func() api.Status) *callRunner {
	return &callRunner{
		Config: cfg, peerStatus: peerStatus, audit: cfg.Logger.Named("audit"), lists: make(chan struct{}, maxLists),
	}
}

// callFunc handles one API request and returns the value for the JSON answer. nil means a response without a body.
type callFunc func(r *http.Request) (any, error)

// plainCall returns an API call that takes nothing from the request.
func plainCall[T any](get func(context.Context) (T, error)) callFunc {
	return func(r *http.Request) (any, error) { return get(r.Context()) }
}

// readUnmarked serves a read whose body itself says whether there is a leader. All others use readHandler.
func (c *callRunner) readUnmarked(do callFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response, err := c.run(w, r, c.Timeout, do)
		respond(w, response, err)
	})
}

// run executes an API call with limits for its time and the size of its body. It refuses requests with names that are
// not valid UTF-8.
func (c *callRunner) run(w http.ResponseWriter, r *http.Request, limit time.Duration, do callFunc) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	r = r.WithContext(ctx)
	r.Body = http.MaxBytesReader(w, r.Body, api.MaxBody)
	for _, name := range []string{"ns", "key", "topic", "name", "address", "id", "view"} {
		if !utf8.ValidString(r.PathValue(name)) {
			return nil, failure(api.KindBadRequest, "a name in the path is not valid UTF-8")
		}
	}
	response, err := do(r)
	return response, c.Translate(err)
}

func respond(w http.ResponseWriter, response any, err error) {
	warning, isWarning := response.(api.Warning)
	if warning != "" {
		w.Header().Set(api.HeaderWarning, string(warning))
	}
	switch {
	case err != nil:
		fail(w, asError(err))
	case response == nil || isWarning:
		w.WriteHeader(http.StatusNoContent)
	default:
		writeJSON(w, http.StatusOK, response)
	}
}

func fail(w http.ResponseWriter, err *api.Error) {
	writeJSON(w, statuses[err.Kind], err)
}

// decodeValue reads the body of a request that sets one value.
func decodeValue(r *http.Request) (string, error) {
	var body api.PutBody
	if err := decode(r, &body); err != nil {
		return "", err
	}
	if body.Value == nil {
		return "", failure(api.KindBadRequest, `the body has no "value"`)
	}
	return *body.Value, nil
}

// decode reads the body of a request, which must contain exactly one JSON object without unknown fields.
func decode(r *http.Request, into any) error {
	body := json.NewDecoder(r.Body)
	body.DisallowUnknownFields()
	if err := body.Decode(into); err != nil {
		return badBody(err)
	}
	if _, err := body.Token(); !errors.Is(err, io.EOF) {
		return failure(api.KindBadRequest, "the request body contains more than one JSON value")
	}
	return nil
}

func badBody(err error) error {
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return err
	}
	return failure(api.KindBadRequest, "invalid request body: %v", err)
}
