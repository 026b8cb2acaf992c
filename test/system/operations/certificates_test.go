//go:build system || long

package operations

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/tlsutil/certs"
	"namesrv/test/system/harness"
)

// testCA issues certificates that can expire within seconds.
type testCA struct {
	t *testing.T
	certs.Pair
}

func newTestCA(t *testing.T) testCA {
	t.Helper()
	ca, err := certs.NewCA(t.TempDir(), "CA", 1000)
	if err != nil {
		t.Fatal(err)
	}
	return testCA{t, ca}
}

func (ca testCA) check(err error) {
	ca.t.Helper()
	if err != nil {
		ca.t.Fatal(err)
	}
}

// issue writes a certificate and a new key to one file. The certificate has been valid for a year.
func (ca testCA) issue(file string, lifetime time.Duration) {
	ca.t.Helper()
	made, err := certs.New(filepath.Dir(ca.CertFile),
		certs.Request{Name: rand.Text(), Hosts: []string{"127.0.0.1"}, Days: 1})
	ca.check(err)
	signer, err := tls.LoadX509KeyPair(ca.CertFile, ca.KeyFile)
	ca.check(err)
	leaf := made.Cert
	leaf.NotAfter, leaf.RawSubject, leaf.Subject.CommonName = time.Now().Add(lifetime), nil, filepath.Base(file)
	leaf.NotBefore = time.Now().Add(-certificateYear)
	der, err := x509.CreateCertificate(rand.Reader, leaf, signer.Leaf, leaf.PublicKey, signer.PrivateKey)
	ca.check(err)
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})) + readFile(ca.t, made.KeyFile)
	ca.check(os.WriteFile(file, []byte(text), 0o600))
}

// awaitReport runs a command until it has the exit code and prints all the texts.
func awaitReport(t *testing.T, at *harness.Node, command string, want int, texts ...string) {
	t.Helper()
	harness.Eventually(t, time.Minute, command+" at "+at.ID, func() error {
		code, stdout, stderr := harness.Command(t, at, strings.Fields(command)...)
		output, matches := strings.Join(strings.Fields(stdout+stderr), " "), code == want
		for _, text := range texts {
			matches = matches && strings.Contains(output, text)
		}
		if !matches {
			return fmt.Errorf("exit code %d, want %d and %q:\n%s%s", code, want, texts, stdout, stderr)
		}
		return nil
	})
}

const certificateYear = 365 * 24 * time.Hour

// TestPeerCertificateRenewal promises that replacing peer certificates, before or after they expire, makes the cluster
// healthy without a restart, and that invalid files are ignored.
func TestPeerCertificateRenewal(t *testing.T) {
	harness.Parallel(t)
	ca, file := newTestCA(t), filepath.Join(t.TempDir(), "peer")
	ca.issue(file, time.Hour)
	trust := harness.WriteFile(t, "ca.pem", readFile(t, ca.CertFile))
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), 3,
		"--peer-ca", trust, "--peer-cert", file, "--peer-key", file)
	ca.check(err)
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	first, last := c.Nodes[0], c.Nodes[2]
	awaitReport(t, first, "doctor", 1, "A certificate of peer n3 expires")

	ca.check(os.WriteFile(file, []byte("truncated"), 0o600))
	awaitReport(t, first, "doctor -o json", 1, "still uses the old ones")
	next := newTestCA(t)
	next.issue(file, certificateYear)
	awaitReport(t, first, "doctor -o json", 1, "still uses the old ones", "unknown authority")
	ca.issue(file, certificateYear)
	awaitReport(t, first, "doctor", 0)

	// Peers reject a certificate that has expired before they read it, so retry on a slow machine.
	harness.Eventually(t, time.Minute, "short-lived certificates", func() error {
		ca.issue(file, 5*time.Second)
		if found := describeFindings(findings(t, first)); strings.Count(fmt.Sprint(found), "certificate-expires") != 3 {
			return fmt.Errorf("findings: %v", found)
		}
		return nil
	})
	awaitReport(t, first, "cluster health", 1, "of n1, or its CA, has expired", "of n3, or its CA, has expired")
	last.Kill() // forces new connections
	ca.check(last.Launch())
	awaitReport(t, first, "doctor -o json", 1, "peer-untrusted", "certificate has expired")
	awaitReport(t, last, "doctor -o json", 1, "peer-untrusted", "reloads it without a restart")

	ca.check(os.WriteFile(trust, []byte(readFile(t, next.CertFile)), 0o600))
	next.issue(file, certificateYear)
	for _, n := range c.Nodes {
		awaitReport(t, n, "cluster health", 0)
		awaitReport(t, n, "doctor", 0)
	}
	harness.MustCommand(t, last, "kv", "put", "after", "renewal", "ok")
}

// TestDoctorNamesWrongSecret promises that a peer with another secret is not reported as merely down.
func TestDoctorNamesWrongSecret(t *testing.T) {
	harness.Parallel(t)
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	secret, lastFile := readFile(t, harness.SecretFlags(t)[1]), ""
	for _, n := range c.Nodes {
		lastFile = harness.WriteFile(t, n.ID+".secret", secret)
		n.AddFlags("--peer-secret-file", lastFile)
	}
	harness.StartAll(t, c)
	c.Nodes[2].Kill()
	if err := os.Rename(harness.SecretFlags(t)[1], lastFile); err != nil {
		t.Fatal(err)
	}
	if err := c.Nodes[2].Launch(); err != nil {
		t.Fatal(err)
	}
	awaitReport(t, c.Nodes[0], "doctor", 1, "Connections to n3 fail because of a certificate or the peer secret")
}

// TestClientCertificateRenewal promises that a client's expiring certificate is reported until it is replaced.
func TestClientCertificateRenewal(t *testing.T) {
	harness.Parallel(t)
	ca, own, client := newTestCA(t), filepath.Join(t.TempDir(), "server"), filepath.Join(t.TempDir(), "brokers")
	ca.issue(own, certificateYear)
	n := harness.StartCluster(t, "-D", "tls.test.mode.enable=false", "-D", "tls.server.certPath="+own,
		"-D", "tls.server.keyPath="+own, "-D", "tls.server.trustCertPath="+ca.CertFile,
		"-D", "tls.server.authClient=true", "-D", "tls.server.need.client.auth=require").Nodes[0]
	connect := func(lifetime time.Duration) *tls.Conn {
		ca.issue(client, lifetime)
		pair, err := tls.LoadX509KeyPair(client, client)
		ca.check(err)
		conn, err := tls.Dial("tcp", n.Client,
			&tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true})
		ca.check(err)
		return conn
	}
	old := connect(time.Hour)
	awaitReport(t, n, "doctor", 1, "The client certificate CN=brokers")
	metrics, err := n.Scrape(t.Context())
	ca.check(err)
	if !strings.Contains(string(metrics), `certificate_expiry_timestamp_seconds{kind="presented",use="client"}`) {
		t.Error("the client's certificate has no metric")
	}
	old.Close()
	defer connect(certificateYear).Close()
	awaitReport(t, n, "doctor", 0)
}

// TestNewShortLivedCertificates promises that new three-day certificates, own or presented, raise no finding or alert.
func TestNewShortLivedCertificates(t *testing.T) {
	harness.Parallel(t)
	ca := newTestCA(t)
	made, err := certs.New(filepath.Dir(ca.CertFile), certs.Request{Name: "short", Hosts: []string{"127.0.0.1"}, Days: 3})
	ca.check(err)
	n := harness.StartCluster(t, "-D", "tls.test.mode.enable=false", "-D", "tls.server.certPath="+made.CertFile,
		"-D", "tls.server.keyPath="+made.KeyFile, "-D", "tls.server.trustCertPath="+ca.CertFile,
		"-D", "tls.server.authClient=true", "-D", "tls.server.need.client.auth=require").Nodes[0]
	pair, err := tls.LoadX509KeyPair(made.CertFile, made.KeyFile)
	ca.check(err)
	conn, err := tls.Dial("tcp", n.Client, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true})
	ca.check(err)
	defer conn.Close()
	renewBy := made.Cert.NotAfter.Add(-made.Cert.NotAfter.Sub(made.Cert.NotBefore) / 10)
	for _, kind := range []string{"own", "presented"} {
		want := fmt.Sprintf(`renew_by_timestamp_seconds{kind=%q,use="client"} %g`, kind, float64(renewBy.Unix()))
		harness.Eventually(t, time.Minute, want, func() error {
			if metrics, err := n.Scrape(t.Context()); !strings.Contains(string(metrics), want) {
				return fmt.Errorf("not in the metrics (%v)", err)
			}
			return nil
		})
	}
	awaitReport(t, n, "doctor", 0)
}
