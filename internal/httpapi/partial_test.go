package httpapi

import (
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
)

func TestCanceledRequestIsNoSuccess(t *testing.T) {
	noTurn := make(chan struct{})
	events := newHistory().server()
	events.backlogs = noTurn
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for name, handler := range map[string]http.Handler{
		"backup":       events.inTurns(noTurn, "backups", nil),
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

// saving returns a handler that sends the first megabyte of a backup, and then calls rest.
func saving(rest func() error) http.HandlerFunc {
	c, _ := testCalls()
	b := &backupServer{callRunner: c, save: func(_ context.Context, _ fsm.SnapshotOrigin, to io.Writer) (uint64, error) {
		_, _ = to.Write(make([]byte, 1<<20))
		return 0, rest()
	}}
	return b.saveSnapshot
}

// TestSnapshotIsSentInParts promises that a peer never keeps a complete backup in memory. A peer could run out of
// memory if it sent two complete backups at the same time.
func TestSnapshotIsSentInParts(t *testing.T) {
	finish := make(chan error)
	server := httptest.NewServer(saving(func() error { return <-finish }))
	defer server.Close()
	defer close(finish)
	response, err := (&http.Client{Timeout: 10 * time.Second}).Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if _, err := io.ReadFull(response.Body, make([]byte, 1<<19)); err != nil {
		t.Errorf("read the first half: %v", err)
	}
}

func TestTruncatedResponseIsNoSuccess(t *testing.T) {
	for name, handler := range map[string]http.HandlerFunc{
		"backup": saving(func() error { return errors.New("cannot encode a record") }),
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
