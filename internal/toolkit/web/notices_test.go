package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func serveOnce(pages *Pages, path string, cookies ...*http.Cookie) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://localhost"+path, nil)
	for _, c := range cookies {
		r.AddCookie(c)
	}
	pages.ServeHTTP(w, r)
	return w
}

func TestEveryPageSaysThatAPeerIsDown(t *testing.T) {
	f := newFixture(3)
	f.peers[2].Report.Responded, f.snapshot.Now = false, time.Now()
	pages := New(Config{Source: f})
	for _, s := range append([]section{{pattern: "/unknown"}}, sections...) {
		path := strings.NewReplacer("{$}", "", "{name}", "x").Replace(s.pattern)
		mustContain(t, serveOnce(pages, path).Body.String(), "A peer is down or unreachable", "/peers/ns3", "were checked")
	}
}

func TestOldCheckShowsItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.snapshot.Now = time.Now()
		pages := New(Config{Source: f})
		mustContain(t, serveOnce(pages, "/topics").Body.String(), `<div id="degraded"></div>`)
		time.Sleep(14 * time.Second)
		mustContain(t, serveOnce(pages, "/topics").Body.String(), "were checked 14\u00a0s ago")
	})
}

// The script refreshes only pages that have the search field, and keeps the content if a response has Retry-After.
func TestBusyPageRefreshes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(3)
		f.peers[2].Report.Responded = false
		pages := New(Config{Source: f})
		if err := pages.Slots.Acquire(context.Background(), maxBuilds); err != nil {
			t.Fatal(err)
		}
		w := serveOnce(pages, "/topics")
		if w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" {
			t.Errorf("status %d, headers %v", w.Code, w.Header())
		}
		mustContain(t, w.Body.String(), "busy with other pages", `class="search"`, "A peer is down")
	})
}

func TestCookieExpiresOnTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pages, w := New(Config{Source: newFixture(1), Token: "t"}), httptest.NewRecorder()
		form := httptest.NewRequest(http.MethodPost, "http://localhost/sign-in", strings.NewReader("token=t"))
		form.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		pages.ServeHTTP(w, form)
		cookie := w.Result().Cookies()[0]
		time.Sleep(sessionLifetime - time.Second)
		if status := serveOnce(pages, "/", cookie).Code; status != http.StatusOK {
			t.Errorf("before the expiry: status %d", status)
		}
		time.Sleep(time.Second)
		_, signature, _ := strings.Cut(cookie.Value, ".")
		for _, value := range []string{cookie.Value, "9" + cookie.Value, signature, ""} {
			status := serveOnce(pages, "/", &http.Cookie{Name: cookie.Name, Value: value}).Code
			if status != http.StatusUnauthorized {
				t.Errorf("cookie %q after the expiry: status %d", value, status)
			}
		}
	})
}

func TestAliasesLeadToTheirObjects(t *testing.T) {
	f := newFixture(1)
	long := strings.Repeat("x", maxName+1)
	names := []string{long, "..", "/", "//", "a/", "a/../b", hexPrefix + "2f", digestPrefix + digestOf(long)}
	f.register("c", "a", "10.0.0.1:1", 0, names...)
	pages := New(Config{Source: f})
	for _, topic := range names {
		mustContain(t, serveOnce(pages, linkTo("topics", topic).Path).Body.String(), `<h1 class="name">`+name(topic)+"</h1>")
	}
	mustContain(t, serveOnce(pages, linkTo("topics", ".").Path).Body.String(), "No broker has this topic")
	if status := serveOnce(pages, "/topics/"+digestPrefix+"0").Code; status != http.StatusNotFound {
		t.Errorf("unknown alias: status %d", status)
	}
}
