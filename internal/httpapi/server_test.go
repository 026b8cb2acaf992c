package httpapi

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/client"
)

func TestClientAgainstSomethingElse(t *testing.T) {
	tests := []struct {
		name     string
		response http.HandlerFunc
	}{
		{"an HTML page", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>") }},
		{"a plain 404", http.NotFound},
		{"a redirect", func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://127.0.0.1:1/", http.StatusFound)
		}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			if _, err := clientOf(t, tc.response).Topics(t.Context()); err == nil || !strings.Contains(err.Error(), "is this the HTTP port of a namesrv?") {
				t.Errorf("Topics: %v", err)
			}
		})
	}
}

func TestServerLife(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := NewServer(http.HandlerFunc(livez), hclog.NewNullLogger())
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	c := NewClient(t, listener.Addr().String(), "")
	if _, err := c.Download(t.Context(), "/livez"); err != nil {
		t.Error(err)
	}
	if err := server.Shutdown(t.Context()); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	if err := <-done; !errors.Is(err, http.ErrServerClosed) {
		t.Errorf("Serve: %v", err)
	}
	if _, err := c.Topics(t.Context()); !errors.Is(err, client.ErrUnreachable) {
		t.Errorf("Topics of a stopped server: %v", err)
	}
}
