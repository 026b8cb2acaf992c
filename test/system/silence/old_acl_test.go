//go:build long

package silence

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const plainACL = `accounts:
  - accessKey: application
    secretKey: not-a-secret
    admin: true
`

// TestProxyDropsABrokerWithOldACL promises that a 4.9 broker stays in the routes if its open connections fall silent,
// although it rejects every probe with code 1.
func TestProxyDropsABrokerWithOldACL(t *testing.T) {
	harness.ParallelJVMs(t)
	s := startSite(t)
	c := s.startCluster(t)
	config := s.masters(c.Clients())[0]
	config.Dir, config.Properties = t.TempDir(), []string{"aclEnable=true"}
	file := filepath.Join(config.Dir, "conf", "plain_acl.yml")
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(plainACL), 0o644)); err != nil {
		t.Fatal(err)
	}
	broker := harness.StartBroker(t, config)
	simulate(t, c, 30*time.Second, harness.Registrations("others", 3, 0)...)
	const getBrokerConfig = 26
	if response := harness.Query(t, broker.Addr, &rocketmq.Frame{Code: getBrokerConfig}); response.Code != rocketmq.SystemError {
		t.Fatalf("the broker answers an unsigned request with code %d: %s", response.Code, response.Remark)
	}
	harness.Sleep(t, 75*time.Second) // the peers learn the registration interval

	check := watch(t, c, listed(broker)...)
	s.dropOpenConnections(t)
	harness.Sleep(t, 80*time.Second) // the broker becomes overdue, and reconnects for the registration after that
	check()
	checkQueried(t, c.Nodes...)
}

// dropOpenConnections drops all further packets of the host's open connections, like a proxy that has lost its state.
func (s site) dropOpenConnections(t *testing.T) {
	t.Helper()
	out, err := exec.Command("nsenter", "--net="+s.Netns, "ss", "-Htn", "state", "established").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("list the connections: %v: %s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		_, port, _ := net.SplitHostPort(strings.Fields(line)[2])
		s.iptables(t, "-A", "INPUT", "-p", "tcp", "--dport", port, "-j", "DROP")
		s.iptables(t, "-A", "OUTPUT", "-p", "tcp", "--sport", port, "-j", "DROP")
	}
}
