package httpapi

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	rawPut    = "PUT /v1/kv/ns/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 13\r\n\r\n" + `{"value":"v"}`
	pastGrace = halfCloseGrace + 50*time.Millisecond // the kernel's clock cannot be simulated
)

// halfClose is a request whose client has closed its sending side before the server accepts the connection.
type halfClose struct {
	request string
	silent  time.Duration // between connecting and sending
	frozen  time.Duration // between sending and the start of the server
}

func (h halfClose) send(t *testing.T, handler http.Handler) (status int, body string, took time.Duration) {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(handler, hclog.NewNullLogger())
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	time.Sleep(h.silent)
	began := time.Now()
	_, _ = io.WriteString(conn, h.request)
	_ = conn.(*net.TCPConn).CloseWrite()
	time.Sleep(h.frozen)
	server.Start()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text), time.Since(began)
}

// readValue stands in for a write. net/http notices that a client has closed the connection only after the body.
func readValue(r *http.Request) (any, error) {
	if _, err := decodeValue(r); err != nil {
		return nil, err
	}
	return nil, r.Context().Err()
}

func TestHalfClosedClientIsServed(t *testing.T) {
	c, _ := testCalls()
	writes := c.changeHandler("put kv", readValue)
	slowRead := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
			w.WriteHeader(http.StatusServiceUnavailable)
		case <-time.After(pastGrace):
			w.WriteHeader(http.StatusNoContent)
		}
	})
	for name, tt := range map[string]struct {
		halfClose
		handler http.Handler
	}{
		"write":      {halfClose{request: rawPut}, writes},
		"late write": {halfClose{request: rawPut, silent: pastGrace}, writes},
		"slow read":  {halfClose{request: "GET / HTTP/1.0\r\n\r\n"}, slowRead},
	} {
		for try := 1; ; try++ {
			status, body, took := tt.send(t, tt.handler)
			if status == http.StatusNoContent {
				break
			}
			if isOverloaded := took > halfCloseGrace/2; !isOverloaded || try == 20 {
				t.Errorf("%s: status %d: %s", name, status, body)
				break
			}
		}
	}
}

func TestFrozenServerDropsAbandonedWrite(t *testing.T) {
	c, log := testCalls()
	status, body, _ := halfClose{request: rawPut, frozen: pastGrace}.send(t, c.changeHandler("put kv", readValue))
	if status != http.StatusServiceUnavailable || !strings.Contains(log.String(), "result=abandoned") {
		t.Errorf("status %d: %s\n%s", status, body, log)
	}
}
