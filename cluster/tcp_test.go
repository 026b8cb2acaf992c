package cluster

import (
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/sysio"
)

// overTCP returns an environment with the real clock and loopback sockets.
func overTCP(t *testing.T) *testEnv {
	return &testEnv{T: t, host: sysio.OrKernel(nil), freeAddr: func() string {
		addr, err := rocketmq.FreeAddr() // no other socket takes this port while a node restarts
		if err != nil {
			t.Fatal(err)
		}
		return addr
	}}
}

// TestClusterOverTCP covers what the simulated network lacks: socket buffers and the kernel's errors. It tolerates
// any number of elections, because the machine may be busy.
func TestClusterOverTCP(t *testing.T) {
	env := overTCP(t)
	leader, rest := leaderOf(env, three(env)...)
	closeAll(env, leader)
	large := strings.Repeat("x", 1<<20)
	for _, n := range rest {
		eventually(env, "a large command is committed", func() bool {
			_, err := n.Propose(soon(env), []byte(large))
			return err == nil
		})
	}
	back := reopen(env, leader)
	catchUp(env, back)
	if !slices.Contains(back.applier.All(), large) {
		t.Error("the restarted member lacks an acknowledged command")
	}
	if back.dir.Identity().HasRemotePeers {
		t.Error("a member on loopback has recorded peers on other hosts")
	}
	closeAll(env, rest...)
	eventually(env, "refused connections show that the others are down", func() bool {
		return back.OthersAreDown(t.Context())
	})
}

// TestSingleServerOnLoopbackIsNoCopy starts a server while a copy of it occupies its default address.
func TestSingleServerOnLoopbackIsNoCopy(t *testing.T) {
	env := overTCP(t)
	original := single(env)
	home := original.cfg.Advertise
	cfg, clone := copyMember(env, original)
	closeAll(env, original)
	_ = cfg.Listener.Close()
	cfg.Listener, cfg.Advertise = listenAt(env, home), home
	open(env, cfg, clone)

	elsewhere := original.cfg
	elsewhere.Listener = listen(env)
	elsewhere.Advertise = elsewhere.Listener.Addr().String()
	_, err := Open(elsewhere)
	wantDuplicate(env, err, home)
	closeAll(env, clone)
	propose(env, reopen(env, original), "goes on")
}
