package httpapi

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/pprof/profile"
	"github.com/hashicorp/go-hclog"
)

func TestProfileOutlastsServerTimeouts(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(profileHandler("cpu"), hclog.NewNullLogger())
	server.Config.ReadTimeout, server.Config.WriteTimeout = time.Second, 2900*time.Millisecond
	server.Start()
	defer server.Close()
	begin := time.Now()
	response, err := server.Client().Get(server.URL + "?seconds=3")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if took := time.Since(begin); err != nil || len(data) == 0 || took < 3*time.Second {
		t.Errorf("%d bytes after %s: %v", len(data), took, err)
	}
}

func TestProfileParameters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		get := func(target string) *httptest.ResponseRecorder {
			name, _, _ := strings.Cut(target, "?")
			response := httptest.NewRecorder()
			profileHandler(name).ServeHTTP(response, httptest.NewRequest("GET", "/"+target, nil))
			return response
		}
		for target, want := range map[string]string{
			"goroutine?debug=1":      "goroutine profile: total",
			"heap?debug=1&gc=1":      "heap profile:",
			"heap?debug=1&seconds=1": "cannot be combined",
			"cpu?seconds=121":        "from 1 to 120",
		} {
			if got := get(target).Body.String(); !strings.Contains(got, want) {
				t.Errorf("%s: got %.100q, want %q", target, got, want)
			}
		}
		for target, wantsIdleStacks := range map[string]bool{"goroutine": true, "goroutine?seconds=5": false} {
			p, err := profile.Parse(get(target).Body)
			if err != nil || strings.Contains(p.String(), "synctest.Run") != wantsIdleStacks {
				t.Errorf("%s: %v, %v", target, p, err)
			}
		}
	})
}
