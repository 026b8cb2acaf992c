//go:build system || long

package operations

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/remoting/protocol"
	"namesrv/test/system/harness"
)

// closedPolicy gives all roles to the address of the tests, and lets strangerHost only read.
const (
	closedPolicy = "allow:\n- role: read\n- {role: broker, from: 127.0.0.1}\n- {role: admin, from: 127.0.0.1}\n"
	strangerHost = "127.0.0.2"
)

// stranger sends changes from strangerHost in a loop, from the moment at which a port opens.
type stranger struct {
	refused map[*harness.Node]*atomic.Int64
}

// startStranger fails the test if one of the requests succeeds.
func startStranger(t *testing.T, nodes []*harness.Node, requests func() []*rocketmq.Frame) *stranger {
	s := &stranger{refused: make(map[*harness.Node]*atomic.Int64)}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(func() { cancel(); running.Wait() })
	for _, n := range nodes {
		refused := new(atomic.Int64)
		s.refused[n] = refused
		running.Go(func() {
			_ = harness.Poll(ctx, func() error { // never succeeds, so it repeats until the test ends
				conn, err := rocketmq.DialFrom(ctx, strangerHost, n.Client)
				if err != nil {
					return err
				}
				defer conn.Close()
				for _, f := range requests() {
					response, err := conn.Call(ctx, f)
					switch {
					case err != nil:
						return err
					case response.Code == int(protocol.Success):
						t.Errorf("%s has accepted request %d", n.ID, f.Code)
					case response.Code == int(protocol.NoPermission):
						refused.Add(1)
					}
				}
				return errors.New("again")
			})
		})
	}
	return s
}

// awaitRefusals waits until each peer has refused further requests.
func (s *stranger) awaitRefusals(t *testing.T, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		before := s.refused[n].Load()
		harness.Eventually(t, 30*time.Second, "refusals at "+n.ID, func() error {
			if s.refused[n].Load() < before+2 {
				return errors.New("none yet")
			}
			return nil
		})
	}
}

// TestPolicyHoldsThroughout promises that a caller without a role changes nothing while a closed cluster is founded,
// gets a new leader, is joined by a peer that needs a snapshot, and restarts.
func TestPolicyHoldsThroughout(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	harness.Parallel(t)
	c := harness.PrepareCluster(t, "--access-policy-file", harness.WriteFile(t, "policy.yaml", closedPolicy))
	broker := harness.Registrations("closed", 1, 10*time.Minute)[0]
	requests := func() []*rocketmq.Frame {
		return []*rocketmq.Frame{rocketmq.PutKV("stranger", "k", "v"), broker.Unregister()}
	}
	s := startStranger(t, c.Nodes, requests)
	harness.StartAll(t, c)
	s.awaitRefusals(t, c.Nodes...)
	harness.StartFleet(t, c, []rocketmq.Registration{broker}, time.Second, c.Clients()...)

	_, followers := harness.Leader(t, c)
	leader := followers[0]
	harness.MakeLeader(t, c, leader)
	s.awaitRefusals(t, c.Nodes...)

	if err := harness.OutgrowLog(harness.Context(t, 3*time.Minute), leader, 1); err != nil {
		t.Fatal(err)
	}
	newcomer := harness.StartNewcomer(t, "n4")
	atNewcomer := startStranger(t, []*harness.Node{newcomer}, requests)
	harness.MustCommand(t, leader, "cluster", "join", newcomer.ID, newcomer.Peer)
	atNewcomer.awaitRefusals(t, newcomer)

	newcomer.Kill()
	c.Kill()
	harness.StartAll(t, c)
	s.awaitRefusals(t, c.Nodes...)
	harness.AwaitBrokers(t, leader, 30*time.Second, broker)
	harness.CheckWords(t, harness.MustCommand(t, leader, "access", "show"), closedPolicy, strangerHost+" at listener default was refused")
	if events := harness.MustCommand(t, leader, "events", "-o", "json"); strings.Contains(events, strangerHost) {
		t.Errorf("the stranger is in the history:\n%s", events)
	}
}

// TestAccessOff promises that "access off" opens the port again, also for existing connections.
func TestAccessOff(t *testing.T) {
	harness.NeedLinux(t, "requests from several addresses in 127.0.0.0/8")
	harness.Parallel(t)
	n := harness.PrepareNode(t, "n1")
	harness.RequireToken(t, n)
	harness.Start(t, n)
	harness.MustCommand(t, n, "access", "apply", harness.WriteFile(t, "policy.yaml", closedPolicy))
	conn, err := rocketmq.DialFrom(t.Context(), strangerHost, n.Client)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if response, err := conn.Call(t.Context(), rocketmq.PutKV("n", "k", "v")); err != nil || response.Code != int(protocol.NoPermission) {
		t.Errorf("under the policy: %+v, %v", response, err)
	}
	harness.MustCommand(t, n, "access", "off")
	harness.MustCall(t, conn, rocketmq.PutKV("n", "k", "v"))
}

// TestNamedListenerGrantsARole also promises that --access-ignore-policy opens a peer.
func TestNamedListenerGrantsARole(t *testing.T) {
	harness.Parallel(t)
	inner, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	policy := harness.WriteFile(t, "policy.yaml", "allow: [{role: read}, {role: admin, listener: inner}]")
	n := harness.StartNode(t, "n1", "--listen", "inner="+inner, "--access-policy-file", policy)
	harness.Put(t, inner, "k", "v")
	if _, err := harness.Try(t, n.Client, rocketmq.PutKV("n", "k", "v")); err == nil || !strings.Contains(err.Error(), "the role admin") {
		t.Errorf("at the default listener: %v", err)
	}
	n.Stop()
	n.AddFlags("--access-ignore-policy")
	harness.Start(t, n)
	harness.Put(t, n.Client, "k", "w")
	harness.CheckWords(t, harness.MustCommand(t, n, "status"), "ignores the access policy")
}

// TestDoctorNamesAPeerThatIgnoresThePolicy also promises that it does not matter where a TLS setting comes from.
func TestDoctorNamesAPeerThatIgnoresThePolicy(t *testing.T) {
	harness.Parallel(t)
	c, err := harness.NewCluster(harness.Binary(t), t.TempDir(), 3,
		"--access-policy-file", harness.WriteFile(t, "policy.yaml", closedPolicy))
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	const protocols = "tls.protocols=TLSv1.3"
	c.Nodes[0].AddFlags("-D", "tls.config.file="+harness.WriteFile(t, "tls.properties", protocols))
	c.Nodes[1].AddFlags("-D", protocols, "--access-ignore-policy")
	c.Nodes[2].AddFlags("-D", protocols)
	harness.StartAll(t, c)
	awaitFindings(t, c.Nodes[0], "settings-differ n2")

	c.Nodes[1].Stop()
	c.Nodes[1].AddFlags("--access-ignore-policy=false")
	harness.Start(t, c.Nodes[1])
	awaitFindings(t, c.Nodes[0])
}

// TestDoctorReportsAnIgnoredPolicyFile promises that an operator learns of a policy file that came too late, and that
// both ways to end the finding work.
func TestDoctorReportsAnIgnoredPolicyFile(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	file := harness.WriteFile(t, "policy.yaml", closedPolicy)
	check := func(when string, want bool) {
		t.Helper()
		_, out, _ := harness.Command(t, n, "doctor", "-o", "json")
		if strings.Contains(out, "policy-ignored") != want || strings.Contains(out, "namesrv access apply "+file) != want {
			t.Errorf("%s, doctor prints:\n%s", when, out)
		}
	}
	restartWith := func(policyFile string) {
		n.Stop()
		n.AddFlags("--access-policy-file", policyFile)
		harness.Start(t, n)
	}
	harness.RequireToken(t, n)
	restartWith(file)
	check("with a late file", true)
	harness.MustCommand(t, n, "access", "apply", file)
	check("after access apply", false)
	harness.MustCommand(t, n, "access", "apply", harness.WriteFile(t, "report.yaml", "mode: report\n"+closedPolicy))
	check("in the mode report", true)
	harness.MustCommand(t, n, "access", "off")
	check("after access off", true)
	restartWith("")
	check("without the file", false)
}
