package httpapi

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/go-hclog"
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
				guard := &authenticator{token: token, audit: hclog.NewNullLogger()}
				for _, method := range []string{"PUT", "GET"} {
					isServed := false
					handler := guard.localOnly(guard.protect(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
						isServed = true
						w.WriteHeader(http.StatusNoContent)
					})))
					got, r := httptest.NewRecorder(), httptest.NewRequest(method, "/v1/kv/ns/key", nil)
					r.Host = tc.host
					maps.Copy(r.Header, tc.header)
					r.Header.Set("Authorization", "Bearer secret")
					if handler.ServeHTTP(got, r); got.Code != want || isServed != (want == 204) {
						t.Errorf("%s with token %q is answered %d %s, want %d", method, token, got.Code, got.Body, want)
					}
				}
			}
		})
	}
}
