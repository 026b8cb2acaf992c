//go:build system || long

package addresses

import (
	"fmt"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// limit is the time within which a change must show on a busy machine. It is shorter than heartbeatTimeout, so that a
// timeout cannot bring about the expected result.
const limit = 8 * time.Second

// closedPolicy has the networks from which site.host and adminHost come. Route queries come from 127.0.0.1.
const closedPolicy = `mode: enforce
allow:
  - role: read
  - {role: broker, from: [127.1.0.0/16]}
  - {role: admin, from: [127.2.0.0/16]}
`

const adminHost = "127.2.0.1"

// cases stop no peer, so they can share a cluster.
var cases = []struct {
	name string
	run  func(*testing.T, site)
}{
	{"heartbeats-through-service", heartbeatsThroughService}, // the longest cases come first
	{"group-returns", groupReturnsAtNewAddresses},
	{"pod-moves", podMoves},
	{"two-cards", twoNetworkCards},
	{"split-registration", slaveRegistersAsMasterInParts},
	{"admin-elects", adminElectsMaster},
	{"ipv6-notice", noticeReachesIPv6Address},
	{"known-epoch", electionExceedsKnownEpoch},
}

// TestEverydaySetUps runs all cases that stop no peer. The function of each case says what it promises.
func TestEverydaySetUps(t *testing.T) {
	harness.NeedLinux(t, "connections from several loopback addresses")
	openAndClosed(t, closedPolicy, func(t *testing.T, flags []string) {
		t.Parallel() // harness.Parallel would take a place that the cases need
		c := harness.StartCluster(t, append(flags, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))...)
		for i, tc := range cases {
			t.Run(tc.name, func(t *testing.T) {
				harness.Parallel(t)
				tc.run(t, site{Cluster: c, name: tc.name, subnet: i})
			})
		}
	})
}

// openAndClosed runs a test twice: with the server flags for no policy, and with those for the given policy.
func openAndClosed(t *testing.T, policy string, test func(t *testing.T, flags []string)) {
	t.Run("open", func(t *testing.T) { test(t, nil) })
	t.Run("closed", func(t *testing.T) {
		test(t, []string{"--access-policy-file", harness.WriteFile(t, "policy.yaml", policy)})
	})
}

// site is a cluster, with a name and IP addresses that only one case uses.
type site struct {
	*harness.Cluster
	name   string // name of the broker group, and of its first topic
	subnet int
}

// host returns an IP address that has the role broker.
func (s site) host(number int) string { return fmt.Sprintf("127.1.%d.%d", s.subnet, number) }
