package server

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/remoting/handshake"
)

// TestRefusedClients promises that refused clients are counted, but appear in the log only once a minute. Clients that
// disconnect without sending anything do not count as refused.
func TestRefusedClients(t *testing.T) {
	cfg := newConfig(t, nil)
	log := logInto(cfg)
	m := &metrics{registry: prometheus.NewRegistry()}
	r := newRefusals(cfg.Logger, m.registry)
	conn, other := net.Pipe()
	defer conn.Close()
	defer other.Close()
	for _, err := range []error{handshake.ErrPlainText, handshake.ErrPlainText, errors.New("TLS handshake: bad certificate"), handshake.ErrProxyHeader, handshake.ErrNoTLS, handshake.GRPC, handshake.HTTP, io.EOF, fmt.Errorf("TLS handshake: %w", io.EOF)} {
		if _, got := r.observe(func(net.Conn) (net.Conn, error) { return nil, err })(conn); got != err {
			t.Errorf("error %v, want %v", got, err)
		}
	}
	want := map[string]float64{"namesrv_connections_refused_total plain text": 2, "namesrv_connections_refused_total handshake": 1,
		"namesrv_connections_refused_total proxy header": 1, "namesrv_connections_refused_total tls": 1,
		"namesrv_connections_refused_total other protocol": 2}
	if diff := cmp.Diff(want, metricValues(t, m)); diff != "" {
		t.Errorf("metrics (-want +got):\n%s", diff)
	}
	var clients []string
	for _, r := range r.recentRefusals() {
		clients = append(clients, r.Reason)
	}
	reasons := []string{"TLS handshake: bad certificate", handshake.ErrProxyHeader.Error(), handshake.GRPC.Error(),
		handshake.ErrPlainText.Error(), handshake.ErrNoTLS.Error(), handshake.HTTP.Error()}
	if diff := cmp.Diff(reasons, clients); diff != "" {
		t.Errorf("recent refusals (-want +got):\n%s", diff)
	}
	if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "-Dtls.enable=true") {
		t.Errorf("log: %s", text)
	}
}
