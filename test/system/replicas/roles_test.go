//go:build system || long

package replicas

import (
	"errors"
	"slices"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestRolesLast promises that a replica stays one after a new leader and after a restart of all peers. Only "cluster
// promote" and "cluster demote" change a role, and they refuse a step after which too few voters would run.
func TestRolesLast(t *testing.T) {
	harness.Parallel(t)
	d := startDistant(t)
	voters, first, second := d.Voters.Nodes, d.Replicas[0], d.Replicas[1]

	dead, _ := harness.Leader(t, d.Voters)
	dead.Kill()
	second.Kill()
	leader, followers := harness.Leader(t, d.Voters, dead)
	harness.Put(t, first.Client, "new-leader", "kept")
	harness.FailingCommand(t, leader, 1, []string{"reachable"}, "cluster", "demote", followers[0].ID) // one of two voters would run
	harness.FailingCommand(t, leader, 1, []string{second.ID}, "cluster", "promote", second.ID)        // two of four

	d.All().Kill()
	harness.StartAll(t, d.All())
	harness.CheckKept(t, second, "new-leader")
	awaitRoles(t, voters, d.Replicas)

	changeRole(t, voters[0], "promote", first)
	awaitRoles(t, append(slices.Clone(voters), first), []*harness.Node{second})
	changeRole(t, second, "demote", first)
	awaitRoles(t, voters, d.Replicas)
	harness.Put(t, first.Client, "demoted", "kept")
}

// changeRole repeats "cluster promote" or "cluster demote" until it succeeds, and returns its output. It can fail while a
// peer is behind.
func changeRole(t *testing.T, at *harness.Node, verb string, n *harness.Node) (output string) {
	t.Helper()
	harness.Eventually(t, time.Minute, verb+" "+n.ID, func() error {
		code, stdout, stderr := harness.Command(t, at, "cluster", verb, n.ID)
		if output = stdout; code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	return output
}
