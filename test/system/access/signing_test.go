//go:build system || long

package access

import (
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// listenAsBroker simulates the port of a broker that accepts only requests with the given key, and returns its address.
func listenAsBroker(t *testing.T, key rocketmq.Key) string {
	t.Helper()
	port, err := net.Listen("tcp", localhost+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { port.Close() })
	serve := func(nc net.Conn) {
		defer nc.Close()
		for request, err := rocketmq.ReadFrame(nc); err == nil; request, err = rocketmq.ReadFrame(nc) {
			response := rocketmq.Frame{Language: "JAVA", Opaque: request.Opaque, Flag: 1}
			if sent := request.Fields["Signature"]; sent != key.Sign(request).Fields["Signature"] {
				response.Code, response.Remark = rocketmq.NoPermission, "check signature failed."
			}
			_, _ = nc.Write(response.Encode()) // the next read fails, too
		}
	}
	go func() {
		for nc, err := port.Accept(); err == nil; nc, err = port.Accept() {
			go serve(nc)
		}
	}()
	return port.Addr().String()
}

// TestRefusalShowsBeforeAnElection promises that the doctor names a broker in controller mode that refuses our key,
// although no request has needed that broker yet. The finding must end when the keys file has the right secret.
func TestRefusalShowsBeforeAnElection(t *testing.T) {
	harness.Parallel(t)
	key := rocketmq.NameServerKey
	keys := harness.WriteFile(t, "access.keys", key.Name+" old-secret\n")
	n := harness.StartNode(t, "n1", "--access-keys-file", keys, "--broker-access-key", key.Name,
		"-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	b := rocketmq.GroupMember{Cluster: "c", Group: "group-a", Addr: listenAsBroker(t, key), ID: 1}
	conn := harness.Dial(t, n.Client)
	harness.MustCall(t, conn, b.Claim())
	harness.MustCall(t, conn, rocketmq.Registration{Cluster: b.Cluster, Broker: b.Group, Addr: b.Addr, ID: b.ID, Topics: []string{"t", "u"}}.Frame())
	awaitOutput(t, n, []string{"Broker group-a at " + b.Addr + " refuses requests from n1", "can lose acknowledged messages", "ACL user namesrv"}, "doctor")

	if err := os.WriteFile(keys, []byte(key.Name+" "+key.Secret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 15*time.Second, "the end of the finding", func() error {
		_, found, _ := harness.Command(t, n, "doctor")
		return harness.Lacks([]byte(found), "refuses")
	})

	if err := os.WriteFile(keys, []byte("another key\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, 15*time.Second, "the peer keeps the key that the file has lost", func() error {
		return harness.Contains([]byte(harness.Log(t, n)), "--broker-access-key does not match any key")
	})
}

func TestUnknownBrokerKeyStopsTheStart(t *testing.T) {
	harness.Parallel(t)
	flags := []string{"--broker-access-key", "peers", "--access-keys-file", harness.WriteFile(t, "access.keys", "ops secret\n")}
	harness.FailsToStart(t, harness.PrepareNode(t, "n1", flags...), "--broker-access-key does not match any key", "ops")
	for count, want := range map[int]string{2: "requires --access-keys-file", 4: "does not match any key"} {
		code, stdout, stderr := harness.Run(t, append([]string{"server", "--check", "--data-dir", t.TempDir()}, flags[:count]...)...)
		if code == 0 || !strings.Contains(stdout+stderr, want) {
			t.Errorf("--check %v: exit code %d\n%s%s", flags[:count], code, stdout, stderr)
		}
	}
}
