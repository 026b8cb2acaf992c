package httpapi_test

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/httpapi"
)

// TestCheckKVIsWhatTheServerTakes promises that a server stores the longest value and the longest key that CheckKV
// allows.
func TestCheckKVIsWhatTheServerTakes(t *testing.T) {
	caller := startPeer(t, "")
	for name, kv := range map[string][2]string{
		"key":   {strings.Repeat("k", api.MaxHeaderBytes-len("/v1/kv/NS/")), "v"},
		"value": {"k", strings.Repeat(`"`, (api.MaxBody-len(`{"value":""}`))/2)}, // JSON doubles it, but the log does not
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
	p := startPeer(t, "")
	for _, want := range []api.KV{{Namespace: "a&b c", Value: "1"}, {Key: "k", Value: "2"}, {Namespace: "NS", Key: "/"}} {
		if err := p.PutKV(t.Context(), want.Namespace, want.Key, want.Value); err != nil {
			t.Errorf("put %+v: %v", want, err)
		}
		if got, err := p.GetKV(t.Context(), want.Namespace, want.Key); err != nil || got != want {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
		if err := p.DeleteKV(t.Context(), want.Namespace, want.Key); err != nil {
			t.Errorf("delete %+v: %v", want, err)
		}
		if _, err := p.GetKV(t.Context(), want.Namespace, want.Key); !httpapi.IsKind(err, api.KindNotFound) {
			t.Errorf("get %+v after deleting it: %v", want, err)
		}
	}
	if status, text := httpapi.Send(t, "GET", p.url+"/v1/kv-entry?ns=NS", "", nil); status != http.StatusBadRequest {
		t.Errorf("without a key: %d %s", status, text)
	}
}

func TestAmbiguousKVBatchIsRefused(t *testing.T) {
	p := startPeer(t, "")
	const valid = `{"namespace": "n", "key": "k", "value": "v"}`
	for _, second := range []string{valid, `{"namespace": "n", "key": "other"}`} {
		body := `{"entries": [` + valid + "," + second + "]}"
		if status, text := httpapi.Send(t, "POST", p.url+"/v1/kv", body, nil); status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", second, status, text)
		}
	}
	p.wantNoKV(t)
}

func TestAllKV(t *testing.T) {
	p := startPeer(t, "")
	if err := p.PutKV(t.Context(), "n/s", "k", "v"); err != nil {
		t.Fatal(err)
	}
	want := map[string]map[string]string{"n/s": {"k": "v"}}
	if all, err := p.AllKV(t.Context()); err != nil || !reflect.DeepEqual(all, want) {
		t.Errorf("%v, %v", all, err)
	}
}
