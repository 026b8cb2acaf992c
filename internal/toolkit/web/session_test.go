package web

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
)

func TestSignIn(t *testing.T) {
	server := newFixture(1).serve(t, "correct-horse")
	if status, text := load(t, server, "/topics"); status != http.StatusUnauthorized {
		t.Fatalf("without a token: status %d:\n%s", status, text)
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar}
	post := func(token, next string) *http.Response {
		response, err := browser.PostForm(server.URL+"/sign-in", url.Values{"token": {token}, "next": {next}})
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response
	}
	if response := post("wrong", "/topics"); response.StatusCode != http.StatusUnauthorized || len(response.Cookies()) > 0 {
		t.Errorf("a wrong token: status %d, cookies %v", response.StatusCode, response.Cookies())
	}
	if response := post("correct-horse", "/topics"); response.StatusCode != http.StatusOK || response.Request.URL.Path != "/topics" {
		t.Errorf("the right token: status %d at %s", response.StatusCode, response.Request.URL)
	}
	for _, next := range []string{"//evil.example", `/\evil.example`, "/\t/evil.example", "https://evil.example", ""} {
		if response := post("correct-horse", next); response.Request.URL.String() != server.URL+"/" {
			t.Errorf("next=%s leads to %s", next, response.Request.URL)
		}
	}
}

func TestSignInWithPassword(t *testing.T) {
	server := newFixture(1).serve(t, "correct-horse")
	for password, want := range map[string]int{
		Password("correct-horse"):         http.StatusSeeOther,
		Password("correct-horse") + "%0A": http.StatusSeeOther, // pasted with its line break
		Password("token-of-ns1"):          http.StatusUnauthorized,
		Password(""):                      http.StatusUnauthorized,
		"":                                http.StatusUnauthorized,
	} {
		if status, _ := submit(t, server, password, http.Header{}); status != want {
			t.Errorf("%q: status %d, want %d", password, status, want)
		}
	}
}

func TestCookie(t *testing.T) {
	server := newFixture(1).serve(t, "correct-horse")
	form := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := form.PostForm(server.URL+"/sign-in", url.Values{"token": {"correct-horse"}})
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	cookies := response.Cookies()
	if len(cookies) != 1 || !cookies[0].HttpOnly || cookies[0].SameSite != http.SameSiteStrictMode {
		t.Fatalf("cookies: %v, want one that is HttpOnly and SameSite=Strict", cookies)
	}
	if cookieName("another-token", false) == cookies[0].Name || cookieValue("another-token", 1) == cookieValue("correct-horse", 1) {
		t.Error("the cookie does not depend on the token")
	}
}

// submit posts the sign-in form with the given headers, and returns the status code and the text of the response.
func submit(t *testing.T, server *httptest.Server, token string, header http.Header) (int, string) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, server.URL+"/sign-in", strings.NewReader("token="+token))
	if err != nil {
		t.Fatal(err)
	}
	request.Header = header
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := http.DefaultTransport.RoundTrip(request) // does not follow the redirect
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func TestSignInNamesThePeer(t *testing.T) {
	server := newFixture(1).serve(t, "correct-horse")
	_, text := load(t, server, "/")
	mustContain(t, text, "This is peer <strong>ns2</strong>", "namesrv token --web")
	_, text = submit(t, server, "token-of-ns1", http.Header{})
	mustContain(t, text, "Incorrect password for peer ns2")
	mustLack(t, text, "restart")
}

func TestFormOfAnotherSite(t *testing.T) {
	status, text := submit(t, newFixture(1).serve(t, ""), "", http.Header{"Sec-Fetch-Site": {"cross-site"}})
	if status != http.StatusForbidden {
		t.Errorf("status %d, want 403", status)
	}
	mustContain(t, text, "another site")
}

// TestSignInBehindProxy sends what a browser sends over plain HTTP: Origin, but no Sec-Fetch-Site.
func TestSignInBehindProxy(t *testing.T) {
	peer, err := url.Parse(newFixture(1).serve(t, "correct-horse").URL)
	if err != nil {
		t.Fatal(err)
	}
	rewriting := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(peer) }})
	defer rewriting.Close()
	status, text := submit(t, rewriting, "correct-horse", http.Header{"Origin": {rewriting.URL}})
	if status != http.StatusForbidden {
		t.Errorf("with a rewritten Host header: status %d, want 403", status)
	}
	mustContain(t, text, "sent from "+rewriting.URL, "Host header is "+peer.Host, "proxy_set_header Host $http_host;")

	preserving := httptest.NewServer(httputil.NewSingleHostReverseProxy(peer))
	defer preserving.Close()
	status, text = submit(t, preserving, "correct-horse", http.Header{"Origin": {preserving.URL}})
	if status != http.StatusSeeOther {
		t.Errorf("with the browser's Host header: status %d, want 303:\n%s", status, text)
	}
}

// Browsers do not let a response over HTTP replace a secure cookie, and send both kinds over HTTPS.
func TestCookiesOfBothSchemes(t *testing.T) {
	post := func(pages *Pages, path string, cookies ...*http.Cookie) []*http.Cookie {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, strings.NewReader("token=t"))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, c := range cookies {
			r.AddCookie(c)
		}
		pages.ServeHTTP(w, r)
		return w.Result().Cookies()
	}
	f := newFixture(1)
	overTLS := New(Config{Source: f, Token: "t", HTTPS: true})
	secure, plain := post(overTLS, "/sign-in")[0], post(New(Config{Source: f, Token: "t"}), "/sign-in")[0]
	if secure.Name == plain.Name || !secure.Secure || plain.Secure {
		t.Errorf("over HTTPS: %v; over HTTP: %v", secure, plain)
	}
	for _, c := range []*http.Cookie{secure, plain} {
		if status := serveOnce(overTLS, "/", c).Code; status != http.StatusOK {
			t.Errorf("with %v: status %d", c, status)
		}
	}
	if deleted := post(overTLS, "/sign-out", secure, plain); len(deleted) != 2 || deleted[0].MaxAge >= 0 || deleted[1].MaxAge >= 0 {
		t.Errorf("signing out sets %v, want both cookies deleted", deleted)
	}
}
