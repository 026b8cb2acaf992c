package httpapi_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/httpapi"
)

func TestBadInput(t *testing.T) {
	tests := []struct {
		name, method, path, body string
		status                   int
		kind                     api.Kind
	}{
		{"no body", "PUT", "/v1/kv/a/b", "", 400, api.KindBadRequest},
		{"not JSON", "PUT", "/v1/kv/a/b", "value=1", 400, api.KindBadRequest},
		{"no value", "PUT", "/v1/kv/a/b", "{}", 400, api.KindBadRequest},
		{"null", "PUT", "/v1/kv/a/b", `{"value":null}`, 400, api.KindBadRequest},
		{"a number", "PUT", "/v1/kv/a/b", `{"value":1}`, 400, api.KindBadRequest},
		{"an unknown member", "PUT", "/v1/kv/a/b", `{"value":"1","ttl":1}`, 400, api.KindBadRequest},
		{"two values", "PUT", "/v1/kv/a/b", `{"value":"1"}{"value":"2"}`, 400, api.KindBadRequest},
		{"too long", "PUT", "/v1/kv/a/b", `{"value":"` + strings.Repeat("x", api.MaxBody) + `"}`, 413, api.KindTooLarge},
		{"not UTF-8", "PUT", "/v1/kv/a/%FF", `{"value":"1"}`, 400, api.KindBadRequest},
		{"wrong method", "POST", "/v1/status", "", 404, api.KindNotFound},
		{"join without an address", "POST", "/v1/members", `{"id":"n4"}`, 400, api.KindBadRequest},
		{"a switch that is none", "DELETE", "/v1/members/n4?force=maybe", "", 400, api.KindBadRequest},
		{"unknown call", "GET", "/v1/nothing", "", 404, api.KindNotFound},
	}
	p := startPeer(t, "")
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			status, text := httpapi.Send(t, tc.method, p.url+tc.path, tc.body, nil)
			if status != tc.status || !strings.Contains(text, `"kind":"`+string(tc.kind)+`"`) {
				t.Errorf("answered %d %s, want %d and kind %s", status, text, tc.status, tc.kind)
			}
		})
	}
	p.wantNoKV(t)
}

func TestProbesAndMetricsNeedNoToken(t *testing.T) {
	ready, waiting := startPeer(t, "secret"), startWaitingPeer(t, "secret")
	tests := []struct {
		url    string
		status int
		text   string
	}{
		{waiting.url + "/livez", 200, "ok\n"},
		{waiting.url + "/readyz", 503, api.NotReadyWaiting + "\n"},
		{ready.url + "/readyz", 200, "ok\n"},
		{ready.url + "/metrics", 200, "\nnamesrv_build_info{"},
	}
	for _, tc := range tests {
		if status, text := httpapi.Send(t, "GET", tc.url, "", nil); status != tc.status || !strings.Contains(text, tc.text) {
			t.Errorf("%s answered %d %q", tc.url, status, text)
		}
	}
	if reasons, err := waiting.NotReady(t.Context()); err != nil || !slices.Contains(reasons, api.NotReadyWaiting) {
		t.Errorf("NotReady = %q, %v", reasons, err)
	}
}

func TestToken(t *testing.T) {
	p := startPeer(t, "secret")
	lines := p.auditOf(func() {
		for name, token := range map[string]string{"none": "", "wrong": "secreT", "longer": "secret1", "shorter": "secre"} {
			err := httpapi.NewClient(t, p.url, token).PutKV(t.Context(), "ns", "k", "v")
			if !httpapi.IsKind(err, api.KindUnauthorized) {
				t.Errorf("token %s: %v", name, err)
			}
		}
	})
	if len(lines) != 1 || strings.Contains(lines[0], "secre") {
		t.Errorf("want one line about the denied changes of this client, without a token: %q", lines)
	}
	crossSite := http.Header{"Authorization": {"Bearer secret"}, "Sec-Fetch-Site": {"cross-site"}}
	if status, _ := httpapi.Send(t, "PUT", p.url+"/v1/kv/ns/k", `{"value":"v"}`, crossSite); status != 403 {
		t.Errorf("a page of another site got %d", status)
	}
	p.wantNoKV(t)
	if err := p.PutKV(t.Context(), "ns", "k", "v"); err != nil {
		t.Errorf("right token: %v", err)
	}
	if status, _ := httpapi.Send(t, "GET", p.url+"/v1/topics", "", http.Header{"Authorization": {"Basic secret"}}); status != 401 {
		t.Errorf("another scheme answered %d", status)
	}
}

// TestHostOfEveryPath promises that a server without a token refuses all requests with a foreign host name in the
// Host header. This prevents DNS rebinding. A server with a token accepts any host name, because other machines use
// its health checks, metrics and list of name server addresses. The test also checks that browsers do not interpret
// the responses as pages or scripts.
func TestHostOfEveryPath(t *testing.T) {
	open, auth := startPeer(t, ""), startPeer(t, "secret")
	statusWithToken := map[string]int{
		"/livez": 200, "/readyz": 200, "/metrics": 200, "/rocketmq/nsaddr": 200, "/v1/topics": 200,
		"/": 401, // the sign-in page
	}
	for path, want := range statusWithToken {
		for _, tc := range []struct {
			name, url, host string
			want            int
		}{
			{"without a token", open.url, "localhost:9874", 200},
			{"without a token", open.url, "ns1.example:9874", 403},
			{"without a token", open.url, "10.1.2.3:9874", 403},
			{"with a token", auth.url, "ns1.example:9874", want},
		} {
			got := httpapi.Request(t, "GET", tc.url+path, "", http.Header{"Host": {tc.host}, "Authorization": {"Bearer secret"}})
			if got.StatusCode != tc.want || got.Header.Get("X-Content-Type-Options") != "nosniff" {
				t.Errorf("%s of %s %s is answered %d %v, want %d", path, tc.host, tc.name, got.StatusCode, got.Header, tc.want)
			}
		}
	}
}

func TestBadEventFilters(t *testing.T) {
	p := startPeer(t, "")
	for _, query := range []string{"after=x", "after=u1:", "since=yesterday", "limit=0", "limit=x"} {
		if status, text := httpapi.Send(t, "GET", p.url+"/v1/events?"+query, "", nil); status != 400 || !strings.Contains(text, query) {
			t.Errorf("%s answered %d %s", query, status, text)
		}
	}
}

// TestWhichRoutesAreMarked checks that stale responses say so, unless their body itself says that there is no leader.
func TestWhichRoutesAreMarked(t *testing.T) {
	ready, waiting := startPeer(t, ""), startWaitingPeer(t, "")
	for url, want := range map[string]string{
		ready.url + "/v1/topics": "", waiting.url + "/v1/clients": "true", waiting.url + "/v1/status": "",
	} {
		if got := httpapi.Request(t, "GET", url, "", nil); got.StatusCode != 200 || got.Header.Get(api.HeaderUnconfirmed) != want {
			t.Errorf("%s: %s, %v", url, got.Status, got.Header)
		}
	}
}
