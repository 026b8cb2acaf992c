package cluster

import (
	"context"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/sysio"
)

// reopenWith starts a closed node again, listening at an address, and lets the caller change its settings.
func reopenWith(t *testEnv, old *testNode, listen string, change func(*Config)) *testNode {
	t.Helper()
	cfg, tn := testConfig(t, old.cfg.NodeID, listenAt(t, listen))
	cfg.DataDir, cfg.Network = old.cfg.DataDir, old.cfg.Network
	change(&cfg)
	return open(t, cfg, tn)
}

func advertising(addr string) func(*Config) { return func(cfg *Config) { cfg.Advertise = addr } }

// wantAddressProblem waits until all nodes know of a member's problem, and checks that no other member has one.
func wantAddressProblem(t *testEnv, of *testNode, part string, nodes ...*testNode) {
	t.Helper()
	for _, n := range nodes {
		eventually(t, "the problem is known: "+part, func() bool {
			return strings.Contains(n.AddressProblems()[of.cfg.NodeID], part)
		})
		if all := n.AddressProblems(); len(all) > 1 {
			t.Errorf("%s blames several members: %v", n.cfg.NodeID, all)
		}
	}
}

// wantNoAddressProblem watches the nodes for a while.
func wantNoAddressProblem(t *testEnv, d time.Duration, nodes ...*testNode) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		for _, n := range nodes {
			if all := n.AddressProblems(); len(all) > 0 {
				t.Fatalf("%s reports %v", n.cfg.NodeID, all)
			}
		}
	}
}

func configuredAddress(at, of *testNode) string {
	s, _ := at.members().Find(of.MemberID())
	return string(s.Address)
}

// aliases is a network on which some addresses lead to others, as a floating IP or a port forwarding does.
type aliases struct {
	sysio.Network
	to sync.Map
}

func (a *aliases) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if target, ok := a.to.Load(addr); ok {
		addr = target.(string)
	}
	return a.Network.Dial(ctx, addr)
}

// TestLeaderThatAdvertisesAWrongAddress promises that the others reach it at its configured address, which stays, and
// that all report the cause until it is undone.
func TestLeaderThatAdvertisesAWrongAddress(t *testing.T) {
	const nobodys = hostIP + ":1"
	for _, name := range []string{"of another member", "of nobody", "that only it reaches"} {
		t.Run(name, simulated(func(t *testEnv) {
			leader, rest := leaderOf(t, three(t)...)
			old, own := rest[1], rest[1].cfg.Advertise
			old.Close()
			wrong := reopenWith(t, old, own, func(cfg *Config) {
				cfg.Advertise = nobodys
				switch name {
				case "of another member":
					cfg.Advertise = rest[0].cfg.Advertise
				case "that only it reaches": // like loopback
					local := &aliases{Network: t.host}
					local.to.Store(nobodys, own)
					cfg.Network = local
				}
			})
			catchUp(t, wrong)
			all := []*testNode{wrong, leader, rest[0]}
			wantAddressProblem(t, wrong, "advertises "+wrong.cfg.Advertise+" and listens on "+own, all...)
			makeLeader(t, wrong, all)
			time.Sleep(15 * time.Second)
			propose(t, leader, "x")
			propose(t, rest[0], "y")
			if addr := configuredAddress(leader, wrong); addr != own {
				t.Errorf("the configuration has the address %s", addr)
			}

			wrong.Close()
			all[0] = reopenWith(t, old, own, func(*Config) {})
			catchUp(t, all[0])
			time.Sleep(time.Second)
			wantNoAddressProblem(t, 10*time.Second, all...)
		}))
	}
}

// TestPeerThatListensElsewhere promises that the others learn why they cannot connect to a member.
func TestPeerThatListensElsewhere(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest := leaderOf(t, three(t)...)
		rest[1].Close()
		lost := reopenWith(t, rest[1], t.freeAddr(), advertising(rest[1].cfg.Advertise))
		wantAddressProblem(t, lost, "listens on "+lost.cfg.Listener.Addr().String(), leader, rest[0], lost)
		lost.Close()
		time.Sleep(20 * time.Second)
		wantNoAddressProblem(t, 2*time.Minute, leader, rest[0]) // a stopped member has none
	})
}

// TestWrongClientAddressIsWithheld promises that the cluster keeps the former address until the new one is accepted.
func TestWrongClientAddressIsWithheld(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest := leaderOf(t, three(t)...)
		announced := func() string { return leader.Node.applier.Now().Peers[rest[1].MemberID()].GetClient() }
		eventually(t, "the first address is announced", func() bool { return announced() != "" })
		var isAccepted atomic.Bool
		rest[1].Close()
		moved := reopenWith(t, rest[1], rest[1].cfg.Advertise, func(cfg *Config) {
			cfg.ClientAddr = "staging:9876"
			cfg.ChooseClientAddr = func(_ context.Context, stored string, _ []api.Member) string {
				if isAccepted.Load() {
					return "staging:9876"
				}
				return stored
			}
		})
		catchUp(t, moved)
		time.Sleep(30 * time.Second)
		if got := announced(); got != rest[1].cfg.ClientAddr {
			t.Errorf("the cluster has the address %q", got)
		}
		isAccepted.Store(true)
		eventually(t, "the new address is announced", func() bool { return announced() == "staging:9876" })
	})
}

func TestOthersAreRefusedAt(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, rest := leaderOf(t, three(t)...)
		const closed = "host:1" // to the members, whose addresses have hostIP, this name is another host
		listening := strings.Replace(leader.cfg.Advertise, hostIP, "host", 1)
		if !leader.OthersAreRefusedAt(soon(t), closed) || leader.OthersAreRefusedAt(soon(t), listening) {
			t.Error("a closed port is not told from an open one")
		}
		if leader.OthersAreRefusedAt(soon(t), hostIP+":1") {
			t.Error("members on the same host confirm a refusal")
		}
		closeAll(t, rest...)
		if leader.OthersAreRefusedAt(soon(t), closed) {
			t.Error("stopped members confirm a refusal")
		}
	})
}

func TestReplicaIsListedAlone(t *testing.T) {
	simulate(t, func(t *testEnv) {
		leader, _ := leaderOf(t, three(t)...)
		replica := addReplica(t, leader)
		catchUp(t, replica)
		if voter, own := leader.ListedWith(), replica.ListedWith(); len(voter) != 2 || len(own) != 0 {
			t.Errorf("a voter is listed with %v, and the replica with %v", voter, own)
		}
	})
}
