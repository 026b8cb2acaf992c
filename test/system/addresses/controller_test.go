//go:build system || long

package addresses

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// adminElectsMaster promises that the request of "mqadmin electMaster" swaps the roles of two brokers, although it comes
// from a machine without a broker.
func adminElectsMaster(t *testing.T, s site) {
	master, slave, _ := s.startGroup(t, pod{id: 1, source: s.host(1)}, pod{id: 2, source: s.host(2)})
	began := time.Now()
	connect(t, adminHost, s.Nodes[0]).send(t, slave.Elect(true))
	e := slave.awaitMaster(t, slave.isMaster)
	for _, r := range []*replica{slave, master} {
		r.awaitNotice(t, slave)
		r.register(t, e)
	}
	s.awaitRoute(t, s.name, routedAs(0, slave.Addr))
	s.awaitRoute(t, s.name, routedAs(master.ID, master.Addr))
	t.Logf("the roles have swapped after %v", harness.Since(began))
}

// groupReturnsAtNewAddresses promises that a group gets a master at once when both brokers stop and return in new pods.
func groupReturnsAtNewAddresses(t *testing.T, s site) {
	master, slave, e := s.startGroup(t, pod{id: 1, source: s.host(1)}, pod{id: 2, source: s.host(2)})
	for _, r := range []*replica{slave, master} {
		r.peers.send(t, r.registration(e).Unregister())
		r.kill()
	}
	harness.Sleep(t, 5*time.Second)

	returned := []*replica{s.startReplica(t, pod{id: 1, source: s.host(11)}), s.startReplica(t, pod{id: 2, source: s.host(12)})}
	began := time.Now()
	for _, r := range returned {
		r.join(t)
		r.queryForMaster(t)
	}
	e = returned[0].awaitMaster(t, func(e rocketmq.Elected) bool { return returned[0].isMaster(e) || returned[1].isMaster(e) })
	for _, r := range returned {
		r.register(t, e)
	}
	s.awaitRoute(t, s.name, routedAs(0, e.Addr))
	t.Logf("the routes have a master after %v", harness.Since(began))
}

// heartbeatsThroughService promises that heartbeats count if they reach only the leader, and come from another address
// than the other requests of their broker. This happens if controllerAddr names a Kubernetes Service.
func heartbeatsThroughService(t *testing.T, s site) {
	service := s.host(100)
	master, slave, before := s.startGroup(t, pod{id: 1, source: s.host(1), service: service}, pod{id: 2, source: s.host(2), service: service})
	harness.Sleep(t, heartbeatTimeout+heartbeatInterval) // from now on, only heartbeats can keep the brokers alive
	for _, conn := range connect(t, adminHost, s.Nodes...) {
		harness.Eventually(t, limit, "both brokers are alive at "+conn.Server(), func() error {
			response, err := call(t.Context(), conn, &rocketmq.Frame{Code: rocketmq.CodeSyncStateData, Body: fmt.Appendf(nil, "[%q]", s.name)})
			if err == nil && strings.Count(string(response.Body), `"alive":true`) != 2 {
				err = fmt.Errorf("the controller reports %s", response.Body)
			}
			return err
		})
	}
	slave.awaitMaster(t, func(e rocketmq.Elected) bool { return master.isMaster(e) && e.Epoch == before.Epoch })

	began := time.Now()
	master.kill()
	slave.awaitNotice(t, slave)
	slave.register(t, slave.awaitMaster(t, slave.isMaster))
	s.awaitRoute(t, s.name, routedAs(0, slave.Addr))
	t.Logf("the fail-over took %v", harness.Since(began))
}

// noticeReachesIPv6Address promises that a broker learns of its election if its brokerIP1 is an IPv6 address. Such a
// broker registers an address without brackets, in which the port follows the last colon.
func noticeReachesIPv6Address(t *testing.T, s site) {
	ip := "::ffff:" + s.host(2) // this form of an IPv4 address also works on a machine without IPv6
	if listener, err := net.Listen("tcp", "[::1]:0"); err == nil {
		listener.Close()
		ip = "::1"
	}
	master, slave, _ := s.startGroup(t, pod{id: 1, source: s.host(1)}, pod{id: 2, source: s.host(2), ip: ip})
	began := time.Now()
	master.kill()
	slave.awaitNotice(t, slave)
	t.Logf("the notice has reached %s after %v", slave.Addr, harness.Since(began))
}

// electionExceedsKnownEpoch promises that the first master of a new group gets a higher epoch than its heartbeats
// report. A broker ignores an election with an epoch that it already knows, for example from another controller.
func electionExceedsKnownEpoch(t *testing.T, s site) {
	const known = 40
	r := s.startMember(t, pod{id: 1, source: s.host(1), epoch: known})
	r.queryForMaster(t)
	e := r.awaitMaster(t, r.isMaster)
	t.Logf("elected with epoch %d", e.Epoch)
	if e.Epoch <= known {
		t.Errorf("want an epoch above %d", known)
	}
}
