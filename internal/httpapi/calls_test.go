package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
)

func TestErrorsKeepTheirMeaning(t *testing.T) {
	tests := []struct {
		name string
		err  error
		want error
		kind api.Kind
	}{
		{"no leader", fmt.Errorf("put: %w", cluster.ErrNoLeader), api.ErrNoLeader, api.KindNoLeader},
		{"deadline", fmt.Errorf("put: %w", context.DeadlineExceeded), context.DeadlineExceeded, api.KindTimeout},
		{"refused", fmt.Errorf("%w: it is the last peer", cluster.ErrRefused), nil, api.KindRefused},
		{"anything else", errors.New("disk on fire"), nil, api.KindInternal},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			c, log := testCalls()
			err := clientOf(t, c.changeHandler("put kv", returning(nil, tc.err))).PutKV(t.Context(), "ns", "k", "v")
			if !IsKind(err, tc.kind) || !strings.Contains(err.Error(), tc.err.Error()) {
				t.Errorf("error %v, want kind %s with %q", err, tc.kind, tc.err)
			}
			if tc.want != nil && !errors.Is(err, tc.want) {
				t.Errorf("error %v is not %v", err, tc.want)
			}
			if line := log.String(); !strings.Contains(line, "result="+string(tc.kind)) || strings.Contains(line, "index=") {
				t.Errorf("wrong result in the audit log:\n%s", line)
			}
		})
	}
}

func neverEnding(r *http.Request) (any, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestEveryCallHasADeadline(t *testing.T) {
	c, _ := testCalls()
	c.Timeout = 20 * time.Millisecond
	for _, handler := range []http.Handler{c.changeHandler("put kv", neverEnding), c.readHandler(neverEnding)} {
		if err := clientOf(t, handler).PutKV(t.Context(), "ns", "k", "v"); !IsKind(err, api.KindTimeout) {
			t.Errorf("a call that never ends: %v", err)
		}
	}
}

func TestClientGivesUpInTime(t *testing.T) {
	c, _ := testCalls()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := clientOf(t, c.readHandler(neverEnding)).Topics(ctx)
	if !errors.Is(err, context.DeadlineExceeded) || IsKind(err, api.KindTimeout) {
		t.Errorf("a call past its deadline: %v", err)
	}
}

func TestRawJSONIsPassedThrough(t *testing.T) {
	const want = `{"brokerDatas":[], "x":"<&>"}`
	c, _ := testCalls()
	route, err := clientOf(t, c.readHandler(returning(json.RawMessage(want), nil))).Route(t.Context(), "T")
	if err != nil || string(route) != want {
		t.Errorf("Route = %s, %v", route, err)
	}
}

func TestWarningReachesTheClient(t *testing.T) {
	const want = api.Warning("messages may have been lost")
	c, _ := testCalls()
	got, err := clientOf(t, c.changeHandler("elect master", returning(want, nil))).ElectMaster(t.Context(), "b", "2")
	if err != nil || got != want {
		t.Errorf("%q, %v", got, err)
	}
}

func TestAuditedResults(t *testing.T) {
	for want, response := range map[string]any{
		" result=done index=42":                       nil,
		"topics=3 result=done index=42":               api.CountBody{Count: 3},
		"member=n4-6c voters=4 result=added index=42": api.Change{Member: "n4-6c", VotersAfter: 4, Outcome: api.OutcomeAdded},
		"topics=2 left=1 result=done index=42":        api.RestoredTopics{Created: 2, Left: 1},
		"addresses=5 result=done index=42":            api.Restored{Addresses: 5},
	} {
		c, log := testCalls()
		c.changeHandler("change", returning(response, nil)).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/", nil))
		if !strings.HasSuffix(log.String(), want+"\n") {
			t.Errorf("no %q in: %s", want, log)
		}
	}
}
