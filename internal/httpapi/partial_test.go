package httpapi

import (
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"

	"namesrv/admin/api"
)

func TestCanceledRequestIsNoSuccess(t *testing.T) {
	c := newCalls(testConfig(&fakeCluster{}, &fakeTables{changed: make(chan struct{})}))
	noTurn := make(chan struct{})
	events := newEventServer(c)
	events.backlogs = noTurn
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for name, handler := range map[string]http.Handler{
		"backup":       c.inTurns(noTurn, "backups", nil),
		"CPU profile":  profileHandler(cpuProfile),
		"heap profile": profileHandler("heap"),
		"events":       events.readOrStream(),
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/?seconds=60", nil)
		r.Header.Set("Accept", api.EventStream)
		if handler.ServeHTTP(w, r); w.Code < http.StatusInternalServerError {
			t.Errorf("%s: status %d with %.80q", name, w.Code, w.Body)
		}
	}
}

type failsWhileSaving struct{ Tables }

func (failsWhileSaving) SaveSnapshot(_ context.Context, _ string, to io.Writer) (uint64, error) {
	_, _ = to.Write(make([]byte, 64<<10))
	return 0, errors.New("cannot encode a record")
}

func TestTruncatedResponseIsNoSuccess(t *testing.T) {
	for name, handler := range map[string]http.HandlerFunc{
		"backup": serve(t, func(cfg *Config) { cfg.Tables = failsWhileSaving{cfg.Tables} }).handler.ServeHTTP,
		"list":   func(w http.ResponseWriter, _ *http.Request) { respond(w, []float64{1, math.NaN()}, nil) },
	} {
		server := httptest.NewServer(handler)
		response, err := server.Client().Get(server.URL + "/v1/snapshot")
		if err == nil {
			_, err = io.Copy(io.Discard, response.Body)
			response.Body.Close()
		}
		if err == nil {
			t.Errorf("%s: the response looks complete", name)
		}
		server.Close()
	}
}
