package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestClientListCountsDepartedClients(t *testing.T) {
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"clients":[{"address":"old:1","last_request_ms":300000},
			{"address":"idle:1","connected":true,"last_request_ms":900000},
			{"address":"brief:1","last_request_ms":30000}]}`)
	}))
	defer peer.Close()
	table := runProgram(t, "client", "list", "--admin", peer.URL).stdout
	for text, want := range map[string]bool{
		"old:1": false, "idle:1": true, "brief:1": true, "2 current clients": true, "1 departed client is not shown": true,
	} {
		if strings.Contains(table, text) != want {
			t.Errorf("want %q shown = %t:\n%s", text, want, table)
		}
	}
	if all := runProgram(t, "client", "list", "--admin", peer.URL, "-o", "json").stdout; !strings.Contains(all, "old:1") {
		t.Errorf("the JSON output is incomplete: %s", all)
	}
}
