package httpapi

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestPagesAreRefused promises that no page in a browser can use the HTTP API, not even with DNS rebinding, but that
// other programs can.
func TestPagesAreRefused(t *testing.T) {
	const own = "127.0.0.1:9874"
	tests := []struct {
		name, host string
		header     http.Header
		open, auth int // expected HTTP status of a server without a token, and of a server with a token that the request contains
	}{
		{"a program", own, nil, 204, 204},
		{"by name", "localhost:9874", nil, 204, 204},
		{"by name in capitals, without a port", "LOCALHOST", nil, 204, 204},
		{"a tunnel", "127.0.0.1:8080", nil, 204, 204},
		{"IPv6", "[::1]:9874", nil, 204, 204},
		{"IPv6 without a port", "[::1]", nil, 204, 204},
		{"another loopback address", "127.8.7.6:9874", nil, 204, 204},
		{"a page that was served here", own, http.Header{"Origin": {"http://" + own}, "Sec-Fetch-Site": {"same-origin"}}, 204, 204},
		{"a rebound name", "evil.example:9874", http.Header{"Origin": {"http://evil.example:9874"}}, 403, 204},
		{"a rebound name like ours", "localhost.evil.example:9874", nil, 403, 204},
		{"an address like ours", "127.0.0.1.evil.example", nil, 403, 204},
		{"a loopback address with a host name as its zone", "[::1%x.evil]:9874", nil, 403, 204},
		{"the same without a port", "[::1%x.evil]", nil, 403, 204},
		{"every address", "0.0.0.0:9874", nil, 403, 204},
		{"no name", "", nil, 403, 204},
		{"another site", own, http.Header{"Sec-Fetch-Site": {"cross-site"}}, 403, 403},
		{"another port of this machine", own, http.Header{"Sec-Fetch-Site": {"same-site"}}, 403, 403},
		{"an old browser", own, http.Header{"Origin": {"http://elsewhere.example"}}, 403, 403},
		{"a page without an origin", own, http.Header{"Origin": {"null"}}, 403, 403},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			for token, want := range map[string]int{"": tc.open, "secret": tc.auth} {
				f := serve(t, func(cfg *Config) { cfg.Token = token })
				if got := query(f, "PUT", "/v1/kv/ns/key", tc.host, tc.header); got.Code != want {
					t.Errorf("a change with token %q is answered %d %s, want %d", token, got.Code, got.Body, want)
				}
				if stored := len(f.tables.kv) > 0; stored != (want == 204) {
					t.Errorf("with token %q: stored %v", token, stored)
				}
				if got := query(f, "GET", "/v1/topics", tc.host, tc.header); (got.Code == 200) != (want == 204) {
					t.Errorf("a read with token %q is answered %d %s", token, got.Code, got.Body)
				}
			}
		})
	}
}

// query sends a request with the given headers to the HTTP handler.
func query(f *fixture, method, path, host string, header http.Header) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(`{"value":"v"}`))
	r.Host = host
	maps.Copy(r.Header, header)
	r.Header.Set("Authorization", "Bearer secret")
	response := httptest.NewRecorder()
	f.handler.ServeHTTP(response, r)
	return response
}

// TestHostOfEveryPath promises that a server without a token refuses all requests with a foreign host name in the
// Host header. This prevents DNS rebinding. A server with a token accepts any host name, because other machines use
// its health checks, metrics and list of name server addresses. The test also checks that browsers do not interpret
// the responses as pages or scripts.
func TestHostOfEveryPath(t *testing.T) {
	open, auth := serve(t, nil), serve(t, func(cfg *Config) { cfg.Token = "secret" })
	for path, want := range map[string]int{"/livez": 200, "/readyz": 200, "/metrics": 200, "/rocketmq/nsaddr": 503, "/v1/topics": 200, "/": 404} {
		for _, tc := range []struct {
			name string
			f    *fixture
			host string
			want int
		}{
			{"without a token", open, "localhost:9874", want},
			{"without a token", open, "ns1.example:9874", 403},
			{"without a token", open, "10.1.2.3:9874", 403},
			{"with a token", auth, "ns1.example:9874", want},
		} {
			got := query(tc.f, "GET", path, tc.host, nil)
			if got.Code != tc.want || got.Header().Get("X-Content-Type-Options") != "nosniff" {
				t.Errorf("%s of %s %s is answered %d %v, want %d", path, tc.host, tc.name, got.Code, got.Header(), tc.want)
			}
		}
	}
}
