package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"namesrv/admin/api"
)

// TestFewAtATime promises that the server sends only a few long lists at the same time, because each of them needs
// memory.
func TestFewAtATime(t *testing.T) {
	h := &calls{Config: Config{Timeout: time.Millisecond}, lists: make(chan struct{}, maxLists)}
	list := h.fewAtATime(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) }))
	for range maxLists {
		h.lists <- struct{}{}
	}
	for _, want := range []int{statuses[api.KindBusy], http.StatusOK} {
		answer := httptest.NewRecorder()
		if list.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/v1/kv", nil)); answer.Code != want {
			t.Errorf("status %d, want %d", answer.Code, want)
		}
		<-h.lists
	}
}
