//go:build long

package threehosts

import (
	"strings"
	"testing"

	"namesrv/systemtest/harness"
)

// TestUpgradeAndRollback deploys 1.7.0 with its own script, upgrades it, rolls back and upgrades again. A user other than
// root does all of it. No send may fail, and the floating IP must keep its VRRP ID.
func TestUpgradeAndRollback(t *testing.T) {
	const (
		oldRelease, oldCommit = "1.7.0", "fbda1fd7"
		oldImage              = "PEER_IMAGE=localhost/namesrv:" + oldRelease
	)
	asUser(t)
	freshLab(t)
	release := clonedRelease(t)
	on(t, workstation, "git checkout -q "+oldCommit)
	o := &operator{page: pageAt(t, oldCommit)}
	o.run("Deploy", 1)
	o.connectBroker("Connect brokers")
	o.checkRelease(oldRelease)

	on(t, workstation, "git checkout -q -")
	for _, step := range []struct{ name, edit, release string }{
		{"upgrade", "true", release},
		{"rollback", "echo " + oldImage + " >> ~/namesrv-peer/cluster.env", oldRelease},
		{"second upgrade", "sed -i /^PEER_IMAGE=/d ~/namesrv-peer/cluster.env", release},
	} {
		on(t, workstation, step.edit)
		o.traffic.reportDuring(step.name, func() { o.checkSummary(currentPage(t).run("Upgrade", 1)) }, floatingAddr)
		o.checkRelease(step.release)
	}
	harness.CheckWords(t, on(t, host1, "cat /etc/keepalived/keepalived.conf"), "virtual_router_id 76")
	o.traffic.finish()
}

// clonedRelease returns the version of the workstation's clone.
func clonedRelease(t *testing.T) string {
	return strings.TrimSpace(on(t, workstation, `grep -oP 'localhost/namesrv:\K[\d.]+' deploy/compose/compose.yaml`))
}

// checkRelease requires that every peer runs a release, and that the cluster serves its traffic.
func (o *operator) checkRelease(version string) {
	o.t.Helper()
	o.checkVersion(version)
	o.checkVoters(hosts)
	o.awaitHolder(hosts...)
	o.traffic.check(hosts...)
}
