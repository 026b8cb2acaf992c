package server

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/web"
	"namesrv/internal/util/wait"
	"namesrv/server/config"
)

// callAdmin sends a request with a token to the HTTP port. The caller may leave the body open.
func callAdmin(t *testing.T, cfg *config.Config, token, route, body string, header ...string) *http.Response {
	t.Helper()
	method, path, _ := strings.Cut(route, " ")
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	t.Cleanup(cancel)
	r, _ := http.NewRequestWithContext(ctx, method, "http://"+cfg.AdminListen.String()+path, strings.NewReader(body))
	r.Close = true
	r.Header.Set("Authorization", "Bearer "+token)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

// signInWith submits the web UI's sign-in form, and returns the cookies that it sets.
func signInWith(t *testing.T, cfg *config.Config, password string) []*http.Cookie {
	t.Helper()
	form := url.Values{"token": {password}}.Encode()
	return callAdmin(t, cfg, "", "POST /sign-in", form, "Content-Type", "application/x-www-form-urlencoded").Cookies()
}

func TestWebPasswordOpensOnlyTheWebUI(t *testing.T) {
	cfg := newConfig(t, nil)
	cfg.AdminTokenFile, cfg.AdminListen.Port = writeFile(t, "secret\n"), freePort(t)
	defer startPeer(t, cfg)()
	password := web.Password("secret")
	cookies := signInWith(t, cfg, password)
	if len(cookies) != 1 {
		t.Fatalf("signing in sets the cookies %v, want one", cookies)
	}
	cookie := cookies[0].Name + "=" + cookies[0].Value
	if status := callAdmin(t, cfg, "", "GET /settings", "", "Cookie", cookie).StatusCode; status != http.StatusOK {
		t.Errorf("a page: status %d, want 200", status)
	}
	for _, route := range []string{"GET /v1/status", "GET /v1/snapshot", "PUT /v1/kv/app/key", "DELETE /v1/members/n1"} {
		if status := callAdmin(t, cfg, password, route, "", "Cookie", cookie).StatusCode; status != http.StatusUnauthorized {
			t.Errorf("%s: status %d, want 401", route, status)
		}
	}
}

func TestReplacedTokenFile(t *testing.T) {
	cfg := newConfig(t, nil)
	cfg.AdminTokenFile, cfg.AdminListen.Port = writeFile(t, "old\n"), freePort(t)
	warned, warn := context.WithTimeout(t.Context(), 20*time.Second)
	cfg.Logger = onLogLine("the previous token remains valid", sync.OnceFunc(warn))
	defer startPeer(t, cfg)()
	works := func(token string) bool {
		return callAdmin(t, cfg, token, "GET /v1/status", "").StatusCode == http.StatusOK
	}
	signIn := func(token string) []*http.Cookie { return signInWith(t, cfg, web.Password(token)) }
	cookie := signIn("old")[0]
	stream := callAdmin(t, cfg, "old", "GET /v1/events", "", "Accept", api.EventStream)

	if err := os.WriteFile(cfg.AdminTokenFile, []byte("new\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if !wait.Until(warned, pollInterval, func() bool { return works("new") }) || works("old") {
		t.Fatal("the new token has not replaced the old one")
	}
	page := callAdmin(t, cfg, "", "GET /", "", "Cookie", cookie.Name+"="+cookie.Value)
	if page.StatusCode != http.StatusUnauthorized || len(signIn("old")) > 0 || len(signIn("new")) == 0 {
		t.Error("the web UI still uses the old token")
	}
	if _, err := io.ReadAll(stream.Body); err != nil || stream.Header.Get("Content-Type") != api.EventStream {
		t.Errorf("the old token's event stream did not end: %v", err)
	}

	if err := os.Truncate(cfg.AdminTokenFile, 0); err != nil {
		t.Fatal(err)
	}
	if <-warned.Done(); warned.Err() != context.Canceled || !works("new") || works("") {
		t.Error("an empty file must cause a warning, and leave the token as it was")
	}
}
