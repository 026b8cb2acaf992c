package httpapi

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// TestSilentConnectionsMakeRoom promises that the server closes idle connections when there are too many, but never a
// connection with a request in progress.
func TestSilentConnectionsMakeRoom(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	url := "http://" + listener.Addr().String()
	entered, leave := make(chan struct{}), make(chan struct{})
	server := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/long" {
			close(entered)
			<-leave
		}
		_, _ = io.WriteString(w, "answer")
	}), hclog.NewNullLogger())
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	long := make(chan error, 1)
	go func() {
		response, err := http.Get(url + "/long")
		if err == nil {
			_, err = io.ReadAll(response.Body)
			response.Body.Close()
		}
		long <- err
	}()
	<-entered

	silent := make([]net.Conn, maxStreams+2*maxConns)
	for i := range silent {
		if silent[i], err = net.Dial("tcp", listener.Addr().String()); err != nil {
			t.Fatal(err)
		}
	}
	if status, _ := Send(t, "GET", url, "", nil); status != http.StatusOK {
		t.Errorf("beside silent connections: answered %d", status)
	}
	first := silent[0]
	_ = first.SetReadDeadline(time.Now().Add(HeaderTimeout / 2))
	if _, err := first.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the oldest silent connection is still open: %v", err)
	}
	close(leave)
	if err := <-long; err != nil {
		t.Errorf("the call that took long: %v", err)
	}
	for _, conn := range silent { // close the connections, because the shutdown of the server would wait for them
		conn.Close()
	}
	if err := server.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		t.Error(err)
	}
}

// TestSlowReadersLeaveHealthChecks promises that health checks get answers although the maximum number of
// requests is in progress, and that other requests are refused.
func TestSlowReadersLeaveHealthChecks(t *testing.T) {
	entered, leave := make(chan struct{}), make(chan struct{})
	server := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/long" {
			entered <- struct{}{}
			<-leave
		}
	}), hclog.NewNullLogger())
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	url := "http://" + listener.Addr().String()
	served, long := make(chan error, 1), make(chan int, maxConns)
	go func() { served <- server.Serve(listener) }()
	for range maxConns {
		go func() {
			status, _ := Send(t, "GET", url+"/long", "", nil)
			long <- status
		}()
		<-entered
	}
	for range 2 * spareConns {
		for path, want := range map[string]int{"/livez": http.StatusOK, "/readyz": http.StatusOK, "/long": http.StatusServiceUnavailable} {
			if status, text := Send(t, "GET", url+path, "", nil); status != want {
				t.Fatalf("%s answered %d %s, want %d", path, status, text, want)
			}
		}
	}
	close(leave)
	for range maxConns {
		if status := <-long; status != http.StatusOK {
			t.Errorf("a request in progress answered %d", status)
		}
	}
	if err := server.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		t.Error(err)
	}
}

// TestSubscribersConnectAtOnce promises that the server closes no connection if many subscribers to events connect at
// the same moment.
func TestSubscribersConnectAtOnce(t *testing.T) {
	l := &connLimit{max: maxConns, conns: make(map[net.Conn]*trackedConn)}
	for i := range maxStreams {
		if _, out := l.enter(new(net.TCPConn)); out != nil {
			t.Fatalf("connection %d closes another one before its first request", i+1)
		}
	}
}
