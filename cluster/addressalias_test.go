//go:build !race

// These tests change a member's address, which has a harmless data race in Raft. See joinAttempt.changeAddress.

package cluster

import (
	"strings"
	"testing"
	"time"
)

func threeWithAliases(t *testEnv) (leader *testNode, rest []*testNode, network *aliases) {
	network = &aliases{Network: t.host}
	t.host = network
	leader, rest = leaderOf(t, three(t)...)
	catchUp(t, rest[0])
	catchUp(t, rest[1])
	time.Sleep(time.Second) // until the identity files have the addresses
	return leader, rest, network
}

// TestFloatingAddress promises that a member is not lost when an address that the cluster has stored moves on.
func TestFloatingAddress(t *testing.T) {
	simulate(t, func(t *testEnv) {
		const floating = hostIP + ":1"
		leader, rest, network := threeWithAliases(t)
		own := rest[1].cfg.Advertise
		network.to.Store(floating, own)
		rest[1].Close()
		holder := reopenWith(t, rest[1], own, advertising(floating))
		wantAddresses(t, leader, rest[0], holder)
		time.Sleep(5 * time.Second)

		for _, n := range []*testNode{leader, rest[0], holder} {
			n.Close()
		}
		network.to.Store(floating, leader.cfg.Advertise)
		first, holder := reopen(t, leader), reopenWith(t, holder, own, advertising(floating))
		wantAddressProblem(t, holder, "another peer responds, member "+first.MemberID(), first, holder)
		leaderOf(t, first, holder)
		propose(t, first, "needs both")
	})
}

// TestAddressThatOnlyOthersReach covers NAT that does not forward the connections of the member's own host.
func TestAddressThatOnlyOthersReach(t *testing.T) {
	simulate(t, func(t *testEnv) {
		const public = hostIP + ":1"
		inside := t.host
		leader, rest, outside := threeWithAliases(t)
		outside.to.Store(public, rest[1].cfg.Advertise)
		rest[1].Close()
		hidden := reopenWith(t, rest[1], rest[1].cfg.Advertise, func(cfg *Config) {
			cfg.Advertise, cfg.Network = public, inside
		})
		wantAddresses(t, leader, rest[0], hidden)
		wantNoAddressProblem(t, 70*time.Second, leader, rest[0], hidden)
		leader.Close()
		rest[0].Close()
		wantNoAddressProblem(t, 70*time.Second, hidden)
	})
}

// TestNameThatResolvesLate covers a pod that returns with a new IP address, while DNS still has the old one.
func TestNameThatResolvesLate(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest, network := threeWithAliases(t)
		own := rest[1].cfg.Advertise
		name := strings.Replace(own, hostIP, "host", 1)
		rest[1].Close()
		pod := reopenWith(t, rest[1], own, advertising(name))
		wantAddresses(t, leader, rest[0], pod)
		time.Sleep(5 * time.Second)
		pod.Close()
		network.to.Store(name, hostIP+":1")
		pod = reopenWith(t, pod, own, advertising(name))
		wantNoAddressProblem(t, 35*time.Second, leader, rest[0], pod)
		wantAddressProblem(t, pod, "advertises "+name, leader, pod)
	})
}
