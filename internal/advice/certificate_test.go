package advice

import (
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certs"
	"namesrv/remoting"
	"namesrv/remoting/handshake"
	"namesrv/remoting/protocol"
)

// TestAdviceForMissingClientCertificate promises that the error names the settings for a client certificate if a broker
// requires one and the name server has none.
func TestAdviceForMissingClientCertificate(t *testing.T) {
	dir := t.TempDir()
	if _, err := certs.NewCA(dir, "test CA", 10); err != nil {
		t.Fatal(err)
	}
	if _, err := certs.New(dir, certs.Request{Name: "broker", Hosts: []string{"127.0.0.1"}, Days: 1}); err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "broker.pem"), filepath.Join(dir, "broker-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	broker := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert}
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
	dial, err := handshake.NewDialer(handshake.ClientTLS{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	client := remoting.NewClient(remoting.ClientConfig{Dial: dial})
	defer client.Close()
	_, err = client.InvokeSync(t.Context(), l.Addr().String(), &protocol.Command{Code: protocol.UpdateAndCreateTopic})
	if err = AddOnCertificate(err); err == nil || !strings.Contains(err.Error(), "tls.client.certPath") {
		t.Errorf("got %v", err)
	}
}
