package tlsconf

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/platform"
	"namesrv/internal/tlsutil/pemfile"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// configWith returns a configuration with settings of the form KEY=VALUE, as -D gives them.
func configWith(t *testing.T, properties string) *config.Config {
	t.Helper()
	stock := make(map[string]string)
	for property := range strings.FieldsSeq(properties) {
		name, value, _ := strings.Cut(property, "=")
		stock[name] = value
	}
	return newConfig(t, stock)
}

func pairOf(t *testing.T, prefix string) []tls.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(prefix+"cert.pem", prefix+"key.pem")
	if err != nil {
		t.Fatal(err)
	}
	return []tls.Certificate{pair}
}

// listen serves one connection on a loopback port. It sends the result of serve to the channel.
func listen(t *testing.T, serve func(net.Conn) error) (string, <-chan error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	served := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(time.Minute))
			err = serve(conn)
		}
		served <- err
	}()
	return l.Addr().String(), served
}

// admitted lists the clients that get through the gate: those without TLS, those without a certificate, those with one of
// ca.pem by their version of TLS, and those with one of other-ca.pem. It fails the test if the gate does not show cert.pem.
func admitted(t *testing.T, g *handshake.Acceptor) string {
	t.Helper()
	var names []string
	for _, client := range []struct {
		name    string
		version uint16
		own     []tls.Certificate
	}{
		{"plain", 0, nil}, {"anonymous", tls.VersionTLS13, nil}, {"1.2", tls.VersionTLS12, pairOf(t, "")},
		{"1.3", tls.VersionTLS13, pairOf(t, "")}, {"other", tls.VersionTLS13, pairOf(t, "other-")},
	} {
		addr, served := listen(t, func(conn net.Conn) error { _, err := g.Wrap(conn); return err })
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		conf := &tls.Config{InsecureSkipVerify: true, MaxVersion: client.version}
		if client.name == "1.3" {
			conf.MinVersion = tls.VersionTLS13
		}
		if client.own != nil { // show it even if the server names other authorities
			conf.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &client.own[0], nil }
		}
		if secured := tls.Client(conn, conf); client.version == 0 {
			_, _ = conn.Write(make([]byte, 16))
		} else if secured.Handshake() == nil {
			if shown := secured.ConnectionState().PeerCertificates[0].Subject.CommonName; shown != "srv" {
				t.Errorf("the port shows the certificate of %s", shown)
			}
		}
		if <-served == nil {
			names = append(names, client.name)
		}
		conn.Close()
	}
	return strings.Join(names, " ")
}

func TestClientPortWithOrdinaryInputs(t *testing.T) {
	t.Chdir("testdata")
	const asClean, bothCAs = "plain 1.2 1.3", "plain 1.2 1.3 other"
	clean := readText(t, "clean.properties")
	for _, tc := range []struct {
		file, lines, flags string // lines are added to clean.properties
		want               string
		logged             string
		fails              bool // whether Check fails
	}{
		{file: "clean.properties", want: asClean},
		{file: "bom.properties", want: asClean},
		{file: "utf16.properties", want: asClean},
		{file: "space-after-true.properties", want: asClean},
		{file: "space-after-path.properties", want: asClean},
		{file: "key-case.properties", want: "plain", logged: "tls.server.authClient", fails: true},
		{file: "protocols.properties", want: "plain 1.3"},
		{flags: "tls.protocols=TLSv1.2,TLSv1.3", want: asClean},
		{flags: "tls.ciphers=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", want: "plain 1.2"},
		{lines: "tls.server.trustCertPath=ca-bundle-bom.pem", want: bothCAs},
		{lines: "tls.server.trustCertPath=ca-joined.pem", want: bothCAs},
		{lines: "tls.server.trustCertPath=ca-trusted.pem", want: bothCAs},
		{lines: "tls.server.trustCertPath=ca-rejected.pem", want: asClean, logged: "marked as not trusted"},
		{lines: "tls.server.trustCertPath=ca-negative-serial.pem", want: asClean, logged: "negative serial"},
		{lines: "tls.server.trustCertPath=ca-commented.pem", want: asClean},
		{lines: "tls.server.certPath=cert-bom.pem", want: asClean},
		{lines: "tls.server.certPath=cert-trusted.pem", want: asClean},
		{lines: "tls.server.keyPath=key-rc4.pem\ntls.server.keyPassword=word", want: asClean},
		{lines: "tls.server.keyPath=key-des.pem\ntls.server.keyPassword=word", want: asClean},
		{lines: "tls.server.keyPath=key-rc4.pem\ntls.server.keyPassword=wrong", want: "plain", logged: "password", fails: true},
		{lines: "tls.server.keyPath=key-des.pem\ntls.server.keyPassword=", flags: "tls.server.keyPassword=word", want: asClean},
		{lines: "tls.protocols=", flags: "tls.protocols=TLSv1.3", want: "plain 1.3"},
		{lines: "tls.test.mode.enable=no\ntls.server.authClient=yes", want: asClean},
		{lines: "tls.test.mode.enable=yes", want: "plain", logged: "use true or false", fails: true},
		{lines: "tls.server.need.client.auth=false", want: "plain anonymous 1.2 1.3 other", logged: "does not require client certificates"},
		{flags: "tls.server.mode=Enforcing", want: "1.2 1.3"},
		{lines: "tls.server.mode=enforcing", want: "1.2 1.3"},
		{lines: "tls.server.mode=enforcing", flags: "tls.server.mode=permissive", want: asClean, logged: "no effect in this file"},
		{flags: "tls.server.mode=disabled", want: "plain", logged: "ignores tls.server.certPath"},
	} {
		t.Run(tc.file+tc.lines+tc.flags, func(t *testing.T) {
			cfg := configWith(t, tc.flags+" tls.config.file="+cmp.Or(tc.file, writeFile(t, clean+tc.lines)))
			if err := Check(cfg); (err != nil) != tc.fails {
				t.Errorf("check: %v", err)
			}
			log := logInto(cfg)
			g, err := ClientGate(cfg, ClientMode(cfg))
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(log.String(), tc.logged) || strings.Contains(log.String(), "[WARN]") != (tc.logged != "") {
				t.Errorf("want the warning %q in the log:\n%s", tc.logged, log)
			}
			if got := admitted(t, g); got != tc.want {
				t.Errorf("admitted %q, want %q", got, tc.want)
			}
		})
	}
}

// callBroker connects to a broker that speaks only TLS 1.2 and shows cert.pem. It returns "plain", "refused",
// "anonymous", or the name in the certificate that the broker saw.
func callBroker(t *testing.T, cfg *config.Config) string {
	t.Helper()
	dial, err := BrokerDial(cfg, ClientMode(cfg))
	if err != nil {
		t.Fatal(err)
	}
	if dial == nil {
		return "plain"
	}
	conf := &tls.Config{Certificates: pairOf(t, ""), MaxVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert}
	seen := "anonymous"
	addr, served := listen(t, func(conn net.Conn) error {
		secured := tls.Server(conn, conf)
		err := secured.Handshake()
		if chain := secured.ConnectionState().PeerCertificates; len(chain) > 0 {
			seen = chain[0].Subject.CommonName
		}
		return err
	})
	conn, err := dial(t.Context(), addr)
	if err != nil {
		return "refused"
	}
	defer conn.Close()
	if err := <-served; err != nil {
		t.Fatal(err)
	}
	return seen
}

const (
	realTLS     = "tls.enable=true tls.test.mode.enable=false tls.server.certPath=cert.pem tls.server.keyPath=key.pem "
	ownIdentity = "tls.client.certPath=other-cert.pem tls.client.keyPath=other-key.pem "
)

func TestHandshakesWithBrokers(t *testing.T) {
	t.Chdir("testdata")
	for _, tc := range []struct {
		flags, want, logged string
		fails               bool // whether Check fails
	}{
		{"tls.enable=yes", "anonymous", "", false},
		{"tls.enable=no", "plain", "", false},
		{"tls.enable=ture", "refused", "tls.enable=ture", true},
		{"tls.client.authServer=true", "plain", "use plain text", false},
		{realTLS + ownIdentity + "tls.client.authServer=true tls.client.trustCertPath=ca-bundle-bom.pem", "other", "", false},
		{realTLS + "tls.client.authServer=yes tls.client.trustCertPath=other-ca.pem", "refused", "", false},
		{realTLS + "tls.client.authServer=ture", "refused", "authServer=ture", true},
		{realTLS + "tls.config.file=" + writeFile(t, "tls.client.authserver=true"), "refused", "tls.client.authServer", true},
		{realTLS + "tls.client.trustCertPath=other-ca.pem", "anonymous", "brokers are not checked", false},
		{realTLS + "tls.protocols=TLSv1.2", "anonymous", "", false},
		{realTLS + "tls.protocols=TLSv1.3", "refused", "", false},
		{realTLS + "tls.protocols=TLSv1.1", "refused", "allow neither", true},
		{realTLS + "tls.ciphers=ECDHE-RSA-AES128-GCM-SHA256", "refused", "", false},
		{"tls.enable=true " + ownIdentity, "refused", "test mode ignores tls.client.certPath", true},
		{"tls.enable=true tls.client.trustCertPath=ca.pem", "refused", "test mode ignores tls.client.trustCertPath", true},
		{"tls.enable=true tls.test.mode.enable=true " + ownIdentity, "anonymous", "test mode ignores", false},
		{"tls.enable=true tls.test.mode.enable=true tls.client.authServer=true", "refused", "test mode ignores", true},
	} {
		cfg := configWith(t, tc.flags)
		if err := Check(cfg); (err != nil) != tc.fails {
			t.Errorf("%s: check: %v", tc.flags, err)
		}
		log := logInto(cfg)
		if got := callBroker(t, cfg); got != tc.want || !strings.Contains(log.String(), tc.logged) || tc.logged == "" && log.Len() > 0 {
			t.Errorf("%s: %s, want %s and the warning %q in the log:\n%s", tc.flags, got, tc.want, tc.logged, log)
		}
	}
}

// pipeOf returns the path of a pipe with the given text, like <(…) in a shell.
func pipeOf(t *testing.T, text string) string {
	t.Helper()
	platform.NeedUnix(t, "/dev/fd")
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	_, err = w.WriteString(text)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("/dev/fd/%d", r.Fd())
}

func TestTLSFilesFromPipes(t *testing.T) {
	t.Chdir("testdata")
	pipe := func(file string) string { return pipeOf(t, readText(t, file)) }
	if Check(configWith(t, "tls.config.file="+pipe("key-case.properties"))) == nil {
		t.Error("the check misses a mistake in a pipe")
	}
	text := readText(t, "clean.properties") + strings.ReplaceAll(ownIdentity, " ", "\n")
	cfg := configWith(t, "tls.enable=true tls.config.file="+pipeOf(t, text))
	g, err := ClientGate(cfg, ClientMode(cfg))
	if err != nil {
		t.Fatal(err)
	}
	if clients, shown := admitted(t, g), callBroker(t, cfg); clients != "plain 1.2 1.3" || shown != "other" {
		t.Errorf("admitted %q, and the broker saw %q", clients, shown)
	}

	dir := t.TempDir()
	own := newCert(t, dir, "n1", false)
	cfg.PeerCA, cfg.PeerCert, cfg.PeerKey = pipe(dir+"/ca.pem"), pipe(own+".pem"), pipe(own+"-key.pem")
	cfg.AdminCert, cfg.AdminKey = pipe(own+".pem"), pipe(own+"-key.pem")
	for port, load := range map[string]func(*config.Config) (*tls.Config, error){"peer": Peer, "admin": Admin} {
		conf, err := load(cfg)
		if err == nil {
			err = shakeHands(t, conf, mustPeerTLS(t, dir+"/ca.pem", own))
		}
		if err != nil {
			t.Errorf("%s port: %v", port, err)
		}
	}
}

func TestUnreadableTLSFilesAreRefused(t *testing.T) {
	platform.NeedUnix(t, "/dev/zero")
	t.Chdir("testdata")
	large := writeFile(t, "")
	if err := os.Truncate(large, pemfile.MaxSize+1); err != nil {
		t.Fatal(err)
	}
	const flags = realTLS + ownIdentity + "tls.server.need.client.auth=require tls.server.authClient=true tls.client.authServer=true " +
		"tls.server.trustCertPath=ca.pem tls.client.trustCertPath=ca.pem "
	for path, cause := range map[string]string{t.TempDir(): "is a directory", "/dev/zero": "more than the limit", large: "more than the limit"} {
		for _, name := range []string{"tls.config.file", "tls.server.certPath", "tls.server.keyPath", "tls.server.trustCertPath",
			"tls.client.certPath", "tls.client.keyPath", "tls.client.trustCertPath", "peerCa", "peerCert", "peerKey", "adminCert", "adminKey"} {
			cfg := configWith(t, flags)
			cfg.PeerCA, cfg.PeerCert, cfg.PeerKey, cfg.AdminCert, cfg.AdminKey = "ca.pem", "cert.pem", "key.pem", "cert.pem", "key.pem"
			fields := map[string]*string{"peerCa": &cfg.PeerCA, "peerCert": &cfg.PeerCert, "peerKey": &cfg.PeerKey, "adminCert": &cfg.AdminCert, "adminKey": &cfg.AdminKey}
			if field := fields[name]; field != nil {
				*field = path
			} else {
				cfg = configWith(t, flags+name+"="+path)
			}
			if err := Check(cfg); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), cause) {
				t.Errorf("%s=%s: %v, want %q", name, path, err, cause)
			}
			if name == "tls.config.file" || strings.HasPrefix(name, "tls.server.") {
				g, err := ClientGate(cfg, handshake.Permissive)
				if err != nil {
					t.Fatal(err)
				}
				if got := admitted(t, g); got != "plain" {
					t.Errorf("%s=%s: admitted %q", name, path, got)
				}
			}
		}
	}
}
