//go:build system || long

package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
	"namesrv/systemtest/replicas"
)

// newFeatures tries address views and read replicas during a rolling upgrade from a release that lacks them.
type newFeatures struct {
	cluster  *harness.Cluster
	at       *harness.Node // the peer that is upgraded first
	outside  string        // address of its listener for the view
	newcomer *harness.Node
	file     string         // policy file with a view
	conn     *rocketmq.Conn // connection of the brokers; nil before their first registration
}

// The brokers that get an outside address from the file, from an entry, and from their own declaration.
var viewed = harness.Registrations("viewed", 3, 10*time.Minute)

const (
	fromFile     = "file.example.com:30911"
	fromEntry    = "entry.example.com:30911"
	fromDeclared = "declared.example.com:30911"
)

// prepareFeatures gives a peer a listener for a view. Call it just before this peer is upgraded.
func prepareFeatures(t *testing.T, c *harness.Cluster, at *harness.Node) *newFeatures {
	t.Helper()
	f := &newFeatures{cluster: c, at: at, outside: must(rocketmq.FreeAddr())(t), newcomer: harness.StartNewcomer(t, "replica")}
	f.file = harness.WriteFile(t, "policy.yaml", viewFile(viewed[0].Addr, fromFile))
	at.AddFlags("--listen", viewName+"="+f.outside)
	return f
}

func (f *newFeatures) commands() [][]string {
	return [][]string{
		{"access", "apply", f.file},
		{"view", "set", viewName, viewed[1].Addr, fromEntry},
		{"cluster", "join", "--replica", f.newcomer.ID, f.newcomer.Peer},
	}
}

// register sends the same registrations each time.
func (f *newFeatures) register(t *testing.T) {
	t.Helper()
	if f.conn == nil {
		f.conn = harness.Dial(t, f.at.Client)
	}
	for _, frame := range []*rocketmq.Frame{viewed[0].Frame(), viewed[1].Frame(), declaring(viewed[2].Frame(), fromDeclared)} {
		harness.Eventually(t, 30*time.Second, "a registration", func() error {
			return rocketmq.ErrorOf(f.conn.Call(harness.Context(t, 10*time.Second), frame))
		})
	}
}

var asksForUpgrade = regexp.MustCompile(`upgrade all peers|install a newer namesrv`)

// checkRefused checks a cluster that still has the given old peer. An upgraded peer must say what to do. The old peer
// must not mistake the commands for something that it knows, such as the join of a voter.
func (f *newFeatures) checkRefused(t *testing.T, old *harness.Node) {
	t.Helper()
	f.register(t)
	for _, args := range append(f.commands(), []string{"cluster", "demote", old.ID}) {
		for _, n := range []*harness.Node{f.at, old} {
			code, _, stderr := harness.Command(t, n, args...)
			t.Logf("%s at %s: %s", strings.Join(args[:2], " "), n.ID, strings.TrimSpace(stderr))
			if code == 0 || n == f.at && !asksForUpgrade.MatchString(stderr) {
				t.Fatalf("exit code %d, want a refusal that asks for the upgrade", code)
			}
		}
	}
	harness.AwaitVoters(t, f.at, f.cluster.Nodes...)
}

// checkWorking checks a cluster whose peers are all upgraded. The broker's declaration counts from its next registration.
func (f *newFeatures) checkWorking(t *testing.T) {
	t.Helper()
	for _, args := range f.commands() {
		harness.MustCommand(t, f.at, args...)
	}
	f.register(t)
	for i, want := range []string{fromFile, fromEntry, fromDeclared} {
		route := harness.Ask(t, f.outside, rocketmq.RouteOf(viewed[i].Topics[0]))
		if err := harness.Contains(route.Body, `"`+want+`"`); err != nil {
			t.Errorf("route through the view: %v", err)
		}
	}
	if err := replicas.AwaitRoles(t.Context(), f.cluster.Nodes, []*harness.Node{f.newcomer}); err != nil {
		t.Fatal(err)
	}
	harness.AwaitBrokers(t, f.newcomer, 30*time.Second, viewed...)
}
