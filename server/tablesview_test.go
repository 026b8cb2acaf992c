package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/nameserver"
	"namesrv/remoting"
	"namesrv/remoting/gate"
	"namesrv/remoting/protocol"
)

// TestTranslate promises that the HTTP API returns errors of the server with the right kind, such as
// api.KindNotFound, and with the same text.
func TestTranslate(t *testing.T) {
	late := context.DeadlineExceeded
	tests := []struct {
		name string
		err  error
		kind api.Kind
	}{
		{"no leader", fmt.Errorf("%w: %w", cluster.ErrNoLeader, late), api.KindNoLeader},
		{"absent", nameserver.ErrAbsent, api.KindNotFound},
		{"refused", fmt.Errorf("%w: it is the last peer", cluster.ErrRefused), api.KindRefused},
		{"refused by the service", fmt.Errorf("%w: there is no setting x", nameserver.ErrRefused), api.KindRefused},
		{"not known to all", cluster.ErrTooNew, api.KindRefused},
		{"open", fmt.Errorf("%w: %w", cluster.ErrUnknownOutcome, late), api.KindTimeout},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			got := translate(tc.err)
			var known *api.Error
			if !errors.As(got, &known) || known.Kind != tc.kind || got.Error() != tc.err.Error() {
				t.Errorf("%v (%T), want kind %s and the words %v", got, got, tc.kind, tc.err)
			}
		})
	}
}

// TestAdviceForMissingClientCertificate promises that the error names the settings for a client certificate if a broker
// requires one and the name server has none.
func TestAdviceForMissingClientCertificate(t *testing.T) {
	dir := t.TempDir()
	broker := mustPeerTLS(t, filepath.Join(dir, "ca.pem"), newCert(t, dir, "broker", false)).Clone()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if conn, err := l.Accept(); err == nil {
			_ = tls.Server(conn, broker).HandshakeContext(t.Context())
			_, _ = io.Copy(io.Discard, conn) // wait until the name server closes the connection; closing it earlier could discard the TLS alert
			conn.Close()
		}
	}()
	dial, err := gate.NewDialer(gate.ClientTLS{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	client := remoting.NewClient(remoting.ClientConfig{Dial: dial})
	defer client.Close()
	_, err = client.InvokeSync(t.Context(), l.Addr().String(), &protocol.Command{Code: protocol.UpdateAndCreateTopic})
	if err = adviseOnCertificate(err); err == nil || !strings.Contains(err.Error(), "tls.client.certPath") {
		t.Errorf("got %v", err)
	}
}
