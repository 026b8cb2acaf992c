//go:build long

package threehosts

import (
	"strings"
	"testing"

	"namesrv/test/system/harness"
)

// TestAdoption deploys the previous release by hand, and then upgrades it with the deploy command. No send may fail,
// and that release's rolling restart must keep working.
func TestAdoption(t *testing.T) {
	const ownLine = "NAMESRV_BACKUP_KEEP=7"
	freshLab(t)
	release := clonedRelease(t)
	on(t, workstation, "git checkout -q "+harness.PreviousCommit)
	o := &operator{page: pageAt(t, harness.PreviousCommit)}
	deployByHand(t, harness.PreviousVersion)
	o.run(addressSection, 1)
	o.connectBroker("Connect brokers")
	on(t, host2, "echo "+ownLine+" >> .env")
	o.checkRelease(harness.PreviousVersion)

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

// deployByHand starts the peers from the workstation's clone with only Docker and SSH. It leaves none of the deploy
// command's own files or records.
func deployByHand(t *testing.T, version string) {
	t.Helper()
	on(t, workstation, `image=localhost/namesrv:`+version+`
		docker build -t "$image" --build-arg VERSION=`+version+` .
		mkdir -m 700 ~/namesrv-peer
		docker run --rm "$image" cluster secret - > ~/namesrv-peer/peer.secret
		docker save -o ~/namesrv-peer/image.tar "$image"
		cp deploy/compose/compose.yaml deploy/compose/namesrv deploy/keepalived/keepalived.conf ~/namesrv-peer`)
	peers := strings.Join(hosts, ":9875,") + ":9875"
	for _, host := range hosts {
		on(t, workstation, "scp -rp ~/namesrv-peer "+host+":")
		on(t, host, `printf '%s\n' PEER_HOST=`+host+` PEERS=`+peers+` > .env
			docker load -i image.tar
			./namesrv cluster import-secret - < peer.secret
			docker compose up -d`)
	}
	on(t, host3, awaitHealth)
}
