package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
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
