//go:build system || long

package clients

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// certificate contains the paths of a self-signed certificate and its private key.
type certificate struct{ cert, key string }

func newCertificate(t *testing.T, name string) certificate {
	t.Helper()
	dir := t.TempDir()
	c := certificate{filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")}
	out, err := exec.CommandContext(t.Context(), "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1",
		"-subj", "/CN="+name, "-keyout", c.key, "-out", c.cert).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return c
}

// overwrite replaces the content of an existing file in place, like an editor does.
func overwrite(t *testing.T, to, from string) {
	t.Helper()
	text, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// tlsBroker is the broker whose route the TLS tests read.
var tlsBroker = rocketmq.Registration{Cluster: "tls", Broker: "tls-a", Addr: "239.4.4.1:10911", Topics: []string{"tls-topic", "tls-other"}}

// queryTLS sends a request over a new TLS connection. It also returns the common name in the certificate of the server.
func queryTLS(ctx context.Context, addr string, f *rocketmq.Frame) (response *rocketmq.Frame, name string, err error) {
	nc, err := (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, "", err
	}
	defer nc.Close()
	response, err = harness.Exchange(nc, f)
	return response, nc.(*tls.Conn).ConnectionState().PeerCertificates[0].Subject.CommonName, err
}

// registerOverTLS registers tlsBroker. The connection stays open until the test ends, so that the broker is not
// removed.
func registerOverTLS(t *testing.T, n *harness.Node, client ...tls.Certificate) {
	t.Helper()
	nc, err := tls.Dial("tcp", n.Client, &tls.Config{InsecureSkipVerify: true, Certificates: client})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	if a, err := harness.Exchange(nc, tlsBroker.Frame()); err != nil || a.Code != rocketmq.Success {
		t.Fatalf("registration over TLS: %+v, %v", a, err)
	}
}

// TestPlainAndTLSOnOnePort promises that the port for clients gives the same responses over TLS and in plain text,
// without any configuration.
//
// Known fault (apache/rocketmq#6047, apache/rocketmq#207): plain text and TLS on one port are confused.
func TestPlainAndTLSOnOnePort(t *testing.T) {
	harness.NeedProgram(t, "openssl", "openssl")
	n := harness.StartNode(t, "n1")
	registerOverTLS(t, n)
	plain := harness.Query(t, n.Client, rocketmq.RouteOf("tls-topic"))
	if err := harness.Contains(plain.Body, tlsBroker.Addr); err != nil {
		t.Fatal(err)
	}
	for option, version := range map[string]string{"-tls1_2": "TLSv1.2", "-tls1_3": "TLSv1.3"} {
		t.Run(option, func(t *testing.T) {
			response, log := viaOpenSSL(t, n.Client, option, rocketmq.RouteOf("tls-topic"))
			if !bytes.Equal(response.Body, plain.Body) {
				t.Errorf("over TLS:\n%s\nplain:\n%s", response.Body, plain.Body)
			}
			if !strings.Contains(log, "Protocol version: "+version) {
				t.Errorf("not %s:\n%s", version, log)
			}
		})
	}
}

// viaOpenSSL sends a request with the program "openssl s_client". It also returns what the program prints to standard
// error.
func viaOpenSSL(t *testing.T, addr, option string, f *rocketmq.Frame) (*rocketmq.Frame, string) {
	t.Helper()
	cmd := exec.CommandContext(harness.Context(t, 10*time.Second), "openssl", "s_client", "-connect", addr, option, "-brief", "-ign_eof")
	var log bytes.Buffer
	cmd.Stderr, cmd.Stdin = &log, bytes.NewReader(f.Encode())
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	response, err := rocketmq.ReadFrame(out)
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // Wait returns an error because the program was killed
	if err != nil {
		t.Fatalf("no answer: %v\n%s", err, log.String())
	}
	return response, log.String()
}

// TestPlainTextRefusedWithEnforcedTLS promises that a server that requires TLS closes plain-text connections and does
// not execute their requests. The Apache name server also closes the connection, but it executes the requests first.
func TestPlainTextRefusedWithEnforcedTLS(t *testing.T) {
	n := harness.StartNode(t, "n1", "-D", "tls.server.mode=enforcing")
	registerOverTLS(t, n)
	put := rocketmq.PutKV("tls", "key", "value")
	unregister := tlsBroker.Unregister()
	for _, f := range []*rocketmq.Frame{put, unregister} {
		f.Flag = 2 // flag of a one-way request, which has no response
		nc, err := net.Dial("tcp", n.Client)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = nc.Write(f.Encode())
		_ = nc.SetReadDeadline(time.Now().Add(10 * time.Second))
		if k, err := nc.Read(make([]byte, 1)); k > 0 || err == nil || os.IsTimeout(err) {
			t.Errorf("read %d bytes, %v: want a closed connection", k, err)
		}
		_ = nc.Close()
	}
	if a, _, err := queryTLS(harness.Context(t, 10*time.Second), n.Client, rocketmq.GetKV("tls", "key")); err != nil || a.Code != rocketmq.QueryNotFound {
		t.Errorf("the plain-text put had an effect: %+v, %v", a, err)
	}
	a, _, err := queryTLS(harness.Context(t, 10*time.Second), n.Client, rocketmq.RouteOf("tls-topic"))
	if err != nil || harness.Contains(a.Body, tlsBroker.Addr) != nil {
		t.Errorf("the plain-text unregistration had an effect: %+v, %v", a, err)
	}
}

// tlsLoad continuously sends route queries. It sends some queries over two TLS connections that stay open. For each of
// the other queries, it opens a new TLS connection.
type tlsLoad struct {
	stop              context.CancelFunc
	wg                sync.WaitGroup
	responded, failed atomic.Int64
	firstFailure      atomic.Value
}

func startTLSLoad(t *testing.T, addr string) *tlsLoad {
	t.Helper()
	l := &tlsLoad{}
	var ctx context.Context
	ctx, l.stop = context.WithCancel(t.Context())
	for range 2 {
		kept, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { kept.Close() })
		l.run(ctx, func() (*rocketmq.Frame, error) { return harness.Exchange(kept, rocketmq.RouteOf("tls-topic")) })
		l.run(ctx, func() (*rocketmq.Frame, error) {
			response, _, err := queryTLS(context.Background(), addr, rocketmq.RouteOf("tls-topic"))
			return response, err
		})
	}
	return l
}

func (l *tlsLoad) run(ctx context.Context, try func() (*rocketmq.Frame, error)) {
	l.wg.Go(func() {
		for ctx.Err() == nil {
			response, err := try()
			if err == nil {
				err = harness.Contains(response.Body, tlsBroker.Addr)
			}
			if err != nil {
				l.failed.Add(1)
				l.firstFailure.CompareAndSwap(nil, err.Error())
				return
			}
			l.responded.Add(1)
		}
	})
}

// TestCertificateReplacedUnderLoad promises that a server uses a new certificate soon after its files were replaced,
// and that no request fails meanwhile. The test replaces the certificate first and its key later. In between, the two
// files do not fit together, so the server logs a warning and keeps the old certificate.
func TestCertificateReplacedUnderLoad(t *testing.T) {
	harness.NeedProgram(t, "openssl", "openssl")
	used, second := newCertificate(t, "first"), newCertificate(t, "second")
	n := harness.StartNode(t, "n1", "-D", "tls.server.mode=enforcing", "-D", "tls.test.mode.enable=false",
		"-D", "tls.server.certPath="+used.cert, "-D", "tls.server.keyPath="+used.key)
	registerOverTLS(t, n)
	load := startTLSLoad(t, n.Client)
	uses := func(want string) error {
		_, name, err := queryTLS(t.Context(), n.Client, rocketmq.RouteOf("tls-topic"))
		if err == nil && name != want {
			err = fmt.Errorf("the certificate of %s", name)
		}
		return err
	}
	harness.Eventually(t, 5*time.Second, "the first certificate", func() error { return uses("first") })
	overwrite(t, used.cert, second.cert)
	harness.Eventually(t, 5*time.Second, "a warning", func() error {
		return harness.Contains([]byte(harness.Log(t, n)), "private key does not match public key")
	})
	if err := uses("first"); err != nil {
		t.Error(err)
	}
	overwrite(t, used.key, second.key)
	replaced := time.Now()
	harness.Eventually(t, 5*time.Second, "the second certificate", func() error { return uses("second") })
	took := time.Since(replaced)
	load.stop()
	load.wg.Wait()
	if load.failed.Load() > 0 || load.responded.Load() == 0 {
		t.Errorf("%d requests failed, the first with %v", load.failed.Load(), load.firstFailure.Load())
	}
	t.Logf("%d requests answered; the server used the new certificate after %v", load.responded.Load(), took.Round(time.Millisecond))
}

// TestMQAdminOverTLS promises that mqadmin can connect to the server with TLS. This works with the default TLS
// settings. It also works if mqadmin and the server check each other's certificate.
func TestMQAdminOverTLS(t *testing.T) {
	harness.NeedProgram(t, "openssl", "openssl")
	harness.NeedJava(t, rocketmq.Default)
	server, client := newCertificate(t, "server"), newCertificate(t, "client")
	pair, err := tls.LoadX509KeyPair(client.cert, client.key)
	if err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		name  string
		flags []string
		file  string // content of the TLS configuration file of mqadmin (Java property tls.config.file)
	}{
		{"default configuration", nil, ""},
		{
			"certificates on both sides",
			[]string{"-D", "tls.test.mode.enable=false", "-D", "tls.server.certPath=" + server.cert, "-D", "tls.server.keyPath=" + server.key,
				"-D", "tls.server.need.client.auth=require", "-D", "tls.server.authClient=true", "-D", "tls.server.trustCertPath=" + client.cert},
			"tls.test.mode.enable=false\ntls.client.authServer=true\ntls.client.trustCertPath=" + server.cert +
				"\ntls.client.certPath=" + client.cert + "\ntls.client.keyPath=" + client.key + "\n",
		},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			n := harness.StartNode(t, "n1", append(tc.flags, "-D", "tls.server.mode=enforcing")...)
			registerOverTLS(t, n, pair)
			file := filepath.Join(t.TempDir(), "tls.properties")
			if err := os.WriteFile(file, []byte(tc.file), 0o600); err != nil {
				t.Fatal(err)
			}
			t.Setenv("JAVA_TOOL_OPTIONS", "-Dtls.enable=true -Dtls.config.file="+file)
			harness.Eventually(t, 30*time.Second, "the topics", func() error {
				return harness.Contains([]byte(harness.MQAdmin(t, rocketmq.Default, "topicList", "-n", n.Client)), "tls-topic")
			})
			t.Setenv("JAVA_TOOL_OPTIONS", "-Dtls.config.file="+file)
			if out := harness.MQAdmin(t, rocketmq.Default, "topicList", "-n", n.Client); strings.Contains(out, "tls-topic") {
				t.Errorf("the server answered in plain text:\n%s", out)
			}
		})
	}
}
