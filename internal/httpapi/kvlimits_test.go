package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

// TestCheckKVIsWhatTheServerTakes promises that a server stores the longest value and the longest key that CheckKV
// allows.
func TestCheckKVIsWhatTheServerTakes(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	tables := &fakeTables{kv: make(map[string]map[string]string)}
	server := NewServer(NewHandler(testConfig(&fakeCluster{}, tables)), hclog.NewNullLogger())
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		if err := server.Shutdown(context.Background()); err != nil || !errors.Is(<-served, http.ErrServerClosed) {
			t.Error("the server did not stop", err)
		}
	})
	caller := (&fixture{url: "http://" + listener.Addr().String()}).client(t, "")
	for name, kv := range map[string][2]string{
		"key":   {strings.Repeat("k", api.MaxHeaderBytes-len("/v1/kv/NS/")), "v"},
		"value": {"k", strings.Repeat("v", api.MaxBody-len(`{"value":""}`))},
	} {
		if err := client.CheckKV("NS", kv[0], kv[1]); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := caller.PutKV(t.Context(), "NS", kv[0], kv[1]); err != nil {
			t.Errorf("%s: the server: %v", name, err)
		}
	}
}

func TestKVNamesThatAreNoPathSegment(t *testing.T) {
	tables := &fakeTables{kv: make(map[string]map[string]string)}
	server := httptest.NewServer(NewHandler(testConfig(&fakeCluster{}, tables)))
	t.Cleanup(server.Close)
	caller := (&fixture{url: server.URL}).client(t, "")
	for _, want := range []api.KV{{Namespace: "a&b c", Value: "1"}, {Key: "k", Value: "2"}, {Namespace: "NS", Key: "/"}} {
		if err := caller.PutKV(t.Context(), want.Namespace, want.Key, want.Value); err != nil {
			t.Errorf("put %+v: %v", want, err)
		}
		if got, err := caller.GetKV(t.Context(), want.Namespace, want.Key); err != nil || got != want {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
		if err := caller.DeleteKV(t.Context(), want.Namespace, want.Key); err != nil || len(tables.kv[want.Namespace]) > 0 {
			t.Errorf("delete %+v: %v, left %v", want, err, tables.kv)
		}
	}
	response, err := server.Client().Get(server.URL + "/v1/kv-entry?ns=NS")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusBadRequest {
		t.Errorf("without a key: %s", response.Status)
	}
}

func TestAmbiguousKVBatchIsRefused(t *testing.T) {
	tables := &fakeTables{kv: make(map[string]map[string]string)}
	server := httptest.NewServer(NewHandler(testConfig(&fakeCluster{}, tables)))
	t.Cleanup(server.Close)
	const valid = `{"namespace": "n", "key": "k", "value": "v"}`
	for _, second := range []string{valid, `{"namespace": "n", "key": "other"}`} {
		body := strings.NewReader(`{"entries": [` + valid + "," + second + "]}")
		response, err := server.Client().Post(server.URL+"/v1/kv", "application/json", body)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusBadRequest || len(tables.kv) > 0 {
			t.Errorf("%s: %s, stored %v", second, response.Status, tables.kv)
		}
	}
}
