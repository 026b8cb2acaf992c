//go:build system || long

package access

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const certificatePolicy = `mode: enforce
allow:
  - role: read
  - {role: broker, certificate: old-brokers}
  - {role: admin, key: ops, from: [127.0.0.0/24]}
`

// TestFoundedClosed promises that real programs work with a cluster that has had a policy from its first start: a 4.9.7
// broker, which cannot sign, with a certificate; mqadmin with a key; and Go and Java clients with a key that the peers do
// not know.
func TestFoundedClosed(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedProgram(t, "openssl", "openssl")
	harness.NeedJava(t, rocketmq.Default, rocketmq.V497)
	keys := keysFile(t)
	ops := newKey(t, keys, "ops")
	serverCert, serverKey := newCertificate(t, "namesrv")
	brokerCert, brokerKey := newCertificate(t, "old-brokers")
	c := harness.StartCluster(t, "--access-keys-file", keys, "--access-policy-file", harness.WriteFile(t, "policy.yaml", certificatePolicy),
		"-D", "tls.test.mode.enable=false", "-D", "tls.server.certPath="+serverCert, "-D", "tls.server.keyPath="+serverKey,
		"-D", "tls.server.need.client.auth=optional", "-D", "tls.server.authClient=true", "-D", "tls.server.trustCertPath="+brokerCert)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{
		Version: rocketmq.V497, Name: "old", NameServers: c.Clients(), Topics: []string{"orders"},
		// On a busy machine, a JVM's first TLS handshake can exceed the default of 6 s. The broker then closes the
		// connection over which it has just registered, and leaves the routes until its next registration.
		Properties: []string{"registerBrokerTimeoutMills=60000"},
		Options: []string{
			"-Dtls.enable=true", "-Dtls.test.mode.enable=false", "-Dtls.client.certPath=" + brokerCert, "-Dtls.client.keyPath=" + brokerKey,
			"-Dtls.server.certPath=" + brokerCert, "-Dtls.server.keyPath=" + brokerKey,
		},
	})
	awaitRoute(t, c, "orders", b.Addr)
	harness.CheckWords(t, command(t, c.Nodes[0], "access", "suggest"), "certificate: old-brokers")

	t.Run("Go client with an unknown key", func(t *testing.T) { sendWithUnknownKey(t, c, "orders") })
	t.Run("Java client with an unknown key", func(t *testing.T) { sendInJavaWithUnknownKey(t, c, "orders") })
	checkNobodyRefused(t, c)
	t.Run("mqadmin", func(t *testing.T) { mqadminNeedsKey(t, c.Nodes[0], ops) })
}

// newCertificate returns the paths of a new self-signed certificate and of its private key.
func newCertificate(t *testing.T, name string) (cert, key string) {
	t.Helper()
	dir := t.TempDir()
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	out, err := exec.CommandContext(t.Context(), "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1",
		"-subj", "/CN="+name, "-keyout", key, "-out", cert).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return cert, key
}

// sendWithUnknownKey promises that an application gets routes although it signs with a key that is meant for its brokers.
func sendWithUnknownKey(t *testing.T, c *harness.Cluster, topic string) {
	rlog.SetLogLevel("fatal")
	p, err := client.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver(c.Clients())),
		producer.WithGroupName("app"), producer.WithInstanceName(c.Nodes[0].Client), producer.WithSendMsgTimeout(30*time.Second),
		producer.WithCredentials(primitive.Credentials{AccessKey: "app", SecretKey: "app-secret"}))
	if err == nil {
		err = p.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	result, err := p.SendSync(harness.Context(t, time.Minute), primitive.NewMessage(topic, []byte("signed")))
	if err != nil {
		t.Fatal(err)
	}
	if result.Status != primitive.SendOK {
		t.Errorf("send: %v", result)
	}
}

// sendInJavaWithUnknownKey promises the same as sendWithUnknownKey for the Java producer. The command "mqadmin
// sendMessage" starts a DefaultMQProducer that signs all its requests, also those for routes.
func sendInJavaWithUnknownKey(t *testing.T, c *harness.Cluster, topic string) {
	key := rocketmq.Key{Name: "app", Secret: "app-secret"}
	// The producer waits only 3 s for a response, which can be too short on a busy machine.
	harness.Eventually(t, 2*time.Minute, "a signed message", func() error {
		out, err := rocketmq.MQAdminWithKey(harness.Context(t, 2*time.Minute), rocketmq.Default, key,
			"sendMessage", "-n", strings.Join(c.Clients(), ";"), "-t", topic, "-p", "signed")
		if err != nil {
			return err
		}
		return harness.Contains([]byte(out), "SEND_OK")
	})
}

// mqadminNeedsKey promises that mqadmin can store a value with the key of an administrator, and not without it.
func mqadminNeedsKey(t *testing.T, n *harness.Node, ops rocketmq.Key) {
	put := func(v rocketmq.Version, key rocketmq.Key, value string) string {
		for attempt := 1; ; attempt++ {
			out, err := rocketmq.MQAdminWithKey(harness.Context(t, 3*time.Minute), v, key,
				"updateKvConfig", "-n", n.Client, "-s", harness.Namespace, "-k", "version", "-v", value)
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			if attempt == 2 || !strings.Contains(out, harness.TooSlow) {
				return out
			}
		}
	}
	for _, v := range []rocketmq.Version{rocketmq.V497, rocketmq.Default} {
		out := put(v, ops, string(v))
		if got := harness.KVList(t, n, harness.Namespace)["version"]; got != string(v) {
			t.Errorf("mqadmin %s with the key: the value is %q\n%s", v, got, out)
		}
	}
	harness.CheckWords(t, put(rocketmq.Default, rocketmq.Key{}, "unsigned"), "CODE: 16", "role admin")
	if got := harness.KVList(t, n, harness.Namespace)["version"]; got != string(rocketmq.Default) {
		t.Errorf("mqadmin without a key has changed the value to %q", got)
	}
}
