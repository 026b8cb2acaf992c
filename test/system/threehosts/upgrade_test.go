//go:build long

package threehosts

import (
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// TestUpgrade deploys the previous release with its own script, and upgrades it. A user other than root does both. No
// send may fail, and the floating IP must keep its VRRP ID.
func TestUpgrade(t *testing.T) {
	asUser(t)
	freshLab(t)
	release := clonedRelease(t)
	on(t, workstation, "git checkout -q "+harness.PreviousCommit)
	o := &operator{page: pageAt(t, harness.PreviousCommit)}
	o.run("Deploy", 1)
	o.connectBroker("Connect brokers")
	o.checkRelease(harness.PreviousVersion)
	const showRouterID = "grep -o 'virtual_router_id [0-9]*' /etc/keepalived/keepalived.conf"
	routerID := on(t, host1, showRouterID)

	on(t, workstation, "git checkout -q -")
	o.traffic.reportDuring("upgrade", func() { o.checkSummary(currentPage(t).run("Upgrade", 1)) }, floatingAddr)
	o.checkRelease(release)
	if now := on(t, host1, showRouterID); now != routerID {
		t.Errorf("keepalived had %q, and now has %q", routerID, now)
	}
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
	o.checkNoFalseFindings(hosts)
}
