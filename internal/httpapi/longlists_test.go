package httpapi

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
)

// TestFewAtATime promises that the server sends only a few long lists at the same time, because each of them needs
// memory.
func TestFewAtATime(t *testing.T) {
	h := &callRunner{Timeout: time.Millisecond, lists: make(chan struct{}, maxLists)}
	list := h.fewAtATime(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) }))
	for range maxLists {
		h.lists <- struct{}{}
	}
	for _, want := range []int{statuses[api.KindBusy], http.StatusOK} {
		response := httptest.NewRecorder()
		if list.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/v1/kv", nil)); response.Code != want {
			t.Errorf("status %d, want %d", response.Code, want)
		}
		<-h.lists
	}
}

// TestDownloadsHaveTheirOwnLimit checks that lists and profiles cannot block a backup, but other backups can.
func TestDownloadsHaveTheirOwnLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCalls(Config{Timeout: time.Second, Logger: hclog.NewNullLogger()}, nil)
		finish, results := make(chan struct{}), make(chan int, maxLists+2*maxDownloads+1)
		slow := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-finish })
		start := func(handler http.Handler, requests int) {
			for range requests {
				go func() {
					w := httptest.NewRecorder()
					handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
					results <- w.Code
				}()
			}
			synctest.Wait()
		}
		start(h.fewAtATime(slow), maxLists)
		start(h.fewDownloads("profiles", slow), maxDownloads)
		start(h.fewDownloads("backups", slow), maxDownloads+1)
		if status := <-results; status != statuses[api.KindBusy] {
			t.Errorf("one download too many: status %d", status)
		}
		close(finish)
		for range maxLists + 2*maxDownloads {
			if status := <-results; status != http.StatusOK {
				t.Errorf("a request within the limits: status %d", status)
			}
		}
	})
}
