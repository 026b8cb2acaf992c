//go:build long

package threehosts

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestAdoption deploys 1.6.0 by hand, as its page says, and then upgrades it with the deploy command. No send may
// fail, and that page's rolling restart must keep working. 1.6.0 is the last release whose manual deploys by hand, and
// has the same feature level as the previous release.
func TestAdoption(t *testing.T) {
	const (
		oldRelease, oldCommit = "1.6.0", "a9b7ed0c"
		ownLine               = "NAMESRV_BACKUP_KEEP=7"
	)
	freshLab(t)
	release := clonedRelease(t)
	on(t, workstation, "git checkout -q "+oldCommit)
	o := &operator{page: pageAt(t, oldCommit)}
	o.run("Deploy", 1, 2, 3)
	o.run(addressSection, 1, 2)
	o.connectBroker("Connect brokers")
	on(t, host2, "echo "+ownLine+" >> .env")
	o.checkRelease(oldRelease)

	on(t, workstation, "git checkout -q -")
	o.traffic.reportDuring("adoption", func() { o.checkSummary(currentPage(t).run("Upgrade", 1)) }, floatingAddr)
	o.checkRelease(release)
	harness.CheckWords(t, on(t, host2, "docker inspect -f '{{.Config.Env}}' namesrv-peer-namesrv-1"), ownLine)

	for _, host := range hosts {
		o.restart(host)
	}
	o.checkRelease(release)
	o.withoutRestart(hosts, func() { on(t, workstation, deployAll) })
	o.traffic.finish()
}
