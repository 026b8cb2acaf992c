package tlsconf

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/tlsutil/certs"
	"namesrv/remoting/handshake"
)

func TestTLSFilesAsPeopleSaveThem(t *testing.T) {
	dir := t.TempDir()
	ca, err := certs.NewCA(dir, "ca", 90)
	if err != nil {
		t.Fatal(err)
	}
	own, err := certs.New(dir, certs.Request{Name: "a", Hosts: []string{"localhost"}, Days: 9})
	if err != nil {
		t.Fatal(err)
	}
	pair, _ := tls.LoadX509KeyPair(own.CertFile, own.KeyFile)
	raw, _ := os.ReadFile(ca.CertFile)
	root := strings.TrimSpace(string(raw))
	trust := func(text string) string { return "tls.server.trustCertPath=" + writeFile(t, text) }
	clean := "tls.test.mode.enable=false\ntls.server.need.client.auth=require\ntls.server.authClient=true\ntls.server.certPath=" +
		filepath.ToSlash(own.CertFile) + "\ntls.server.keyPath=" + filepath.ToSlash(own.KeyFile) + "\n" + trust(root) + "\n"
	for _, tc := range []struct {
		file         string
		checks, lets bool // whether Check passes, and whether a client of TLS 1.2 with a certificate gets in
	}{
		{"\ufeff" + strings.ReplaceAll(clean, "\n", " \r\n"), true, true},
		{clean + trust("\ufeff"+root+root), true, true},
		{clean + trust("text\n  "+strings.ReplaceAll(root, "\n", "\r\n  ")), false, false},
		{clean + "tls.ciphers=ECDHE-ECDSA-AES128-GCM-SHA256", true, true},
		{clean + "tls.ciphers=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", true, false},
		{clean + "tls.protocols=TLSv1.3", true, false},
		{clean + trust(root[:99]+"\n"+root), false, false},
		{clean + "tls.server.trustCertPath=/dev/zero", false, false},
		{clean + "tls.server.keyPath=" + dir, false, false},
		{clean + "tls.server.authclient=true", false, false},
		{clean + "-Dtls.server.authClient=true", false, false},
		{clean + "tls.server.authClient=ture", false, false},
		{clean + "tls.server.mode=enforcing", true, true},
		{clean + ";tls.server.authClient=false", true, true},
		{clean + "; see D:\\\ntls.protocols=TLSv1.3", true, false},
		{clean + "tls.protocols=\\ \n  TLSv1.3", false, false},
		{strings.Replace(clean, "tls.test", "#", 1), false, false},
		{strings.Replace(clean, "tls.server.need", "#", 1), false, false},
		{strings.Replace(clean, "tls.server.authClient", "#", 1), false, false},
	} {
		cfg := newConfig(t, map[string]string{"tls.config.file": writeFile(t, tc.file)})
		g, err := ClientGate(cfg, handshake.Permissive)
		if err != nil {
			t.Fatal(err)
		}
		if err := Check(cfg); (err == nil) != tc.checks || letsIn(g, pair) != tc.lets || letsIn(g) {
			t.Errorf("%+v: check says %v", tc, err)
		}
	}
}

func TestUnparsableFileDoesNotOpenThePort(t *testing.T) {
	file := writeFile(t, "tls.server.mode=enforcing\nhome=C:\\users")
	cfg := newConfig(t, map[string]string{"tls.config.file": file})
	if _, err := ClientGate(cfg, ClientMode(cfg)); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("got %v, want an error that names the line", err)
	}
	cfg = newConfig(t, map[string]string{"tls.config.file": file, "tls.server.mode": "permissive"})
	if _, err := ClientGate(cfg, ClientMode(cfg)); err != nil {
		t.Errorf("with an explicit mode: %v", err)
	}
}

func letsIn(g *handshake.Acceptor, own ...tls.Certificate) bool {
	server, client := net.Pipe()
	_ = server.SetDeadline(time.Now().Add(time.Minute))
	go func() {
		defer server.Close()
		_, _ = g.Wrap(server)
	}()
	defer client.Close()
	return tls.Client(client, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12, Certificates: own}).Handshake() == nil
}
