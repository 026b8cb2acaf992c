package cluster

import (
	"errors"
	"testing"
)

// configAt returns the configuration of a peer with an empty data directory at the address of a closed one.
func configAt(t *testEnv, id string, closed *testNode) (Config, *testNode) {
	t.Helper()
	return testConfig(t, id, listenAt(t, closed.cfg.Advertise))
}

// foreignAt starts another cluster at the address of a closed peer. Its node ID is n1, as in most clusters.
func foreignAt(t *testEnv, closed *testNode) *testNode {
	t.Helper()
	cfg, n := configAt(t, "n1", closed)
	cfg.Single = true
	waitFormed(t, open(t, cfg, n))
	return n
}

func powerOff(nodes []*testNode) []*testNode {
	for _, n := range nodes {
		n.Close()
	}
	return nodes
}

func TestStaleJoinEntryStopsNobody(t *testing.T) {
	for name, remaining := range map[string]int{"not removed yet": 3, "removed": 2, "one member remains": 1} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := three(t)
			for _, n := range nodes[remaining:] {
				eventually(t, "the member is removed", func() bool {
					_, _ = nodes[0].Remove(soon(t), n.MemberID(), true)
					return !nodes[0].Node.applier.Now().Conf.Members.Has(n.MemberID())
				})
			}
			foreign := foreignAt(t, powerOff(nodes)[2])
			back := reopen(t, nodes[0]) // no other member can vouch for it yet
			eventually(t, "it notices the other cluster", func() bool {
				return back.OtherClusterAt(foreign.cfg.Advertise) == foreign.UUID()
			})
			if remaining > 1 {
				reopen(t, nodes[1])
			}
			catchUp(t, back)
		}))
	}
}

func TestWrongDirectoryIsNotAStaleJoinEntry(t *testing.T) {
	// Each case returns the configuration with which the data directory of old[0] is started.
	for name, prepare := range map[string]func(t *testEnv, old []*testNode) Config{
		"from an unrelated host": func(t *testEnv, _ []*testNode) Config {
			cfg, _ := testConfig(t, "n1", listen(t))
			cfg.Join = []string{single(t).cfg.Advertise}
			return cfg
		},
		"no quorum remains": func(t *testEnv, old []*testNode) Config {
			cfg, _ := configAt(t, "n1", old[0])
			cfg.Join = []string{foreignAt(t, old[1]).cfg.Advertise, foreignAt(t, old[2]).cfg.Advertise}
			return cfg
		},
		"the host has since joined the other cluster": func(t *testEnv, old []*testNode) Config {
			cfg, n1 := configAt(t, "n1", old[0])
			other, n2 := testConfig(t, "n2", listen(t))
			cfg.Expect, cfg.Join = 2, []string{cfg.Advertise, other.Advertise}
			other.Expect, other.Join = cfg.Expect, cfg.Join
			waitFormed(t, open(t, cfg, n1), open(t, other, n2))
			n1.Close()
			cfg, _ = configAt(t, "n1", n1)
			cfg.Expect, cfg.Join = other.Expect, other.Join
			return cfg
		},
	} {
		t.Run(name, simulated(func(t *testEnv) {
			old := powerOff(three(t))
			wantWrongDirectory(t, prepare(t, old), old[0])
		}))
	}
	t.Run("from a standalone server", simulated(func(t *testEnv) {
		old := single(t)
		old.Close()
		cfg, _ := configAt(t, "n1", old)
		cfg.Join = []string{single(t).cfg.Advertise}
		wantWrongDirectory(t, cfg, old)
	}))
}

func wantWrongDirectory(t *testEnv, cfg Config, owner *testNode) {
	t.Helper()
	cfg.DataDir = owner.cfg.DataDir
	n, err := Open(cfg)
	if err == nil {
		n.Close()
	}
	if !errors.Is(err, ErrOtherCluster) {
		t.Errorf("%v, want ErrOtherCluster", err)
	}
}
