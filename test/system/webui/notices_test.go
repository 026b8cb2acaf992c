//go:build system || long

package webui

import (
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestNoticesOfDeadPeers promises that every page says when another peer is down, and that an open page says when its
// own peer is, wherever the viewer has scrolled to.
func TestNoticesOfDeadPeers(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	leader, followers := harness.Leader(t, c)
	dead, root := followers[0], "http://"+leader.Admin
	b := openBrowser(t, "status of 404", "net::ERR_")
	b.open(root + "/")
	b.awaitText("3 of 3 peers reachable")
	b.open("about:blank") // an open page would keep the checks running
	dead.Kill()

	// No reload may be needed: the first page is either up to date, or admits the age of what it shows.
	harness.Sleep(t, 5*time.Second) // lets any check from before the death become too old to pass as current
	b.open(root + "/")
	if !eval[bool](b, shows("#notices", "Peer states and problems were checked")) {
		t.Errorf("old peer states appear as current:\n%s", eval[string](b, "document.body.innerText"))
	}
	b.awaitText("2 of 3 peers reachable")
	b.screenshot("peer-down")
	for _, path := range []string{"/brokers", "/topics/x", "/changes", "/clients", "/kv", "/settings", "/search", "/x", "/peers"} {
		b.open(root + path)
		b.awaitNotice("A peer is down or unreachable: "+dead.ID, "s ago")
	}
	b.await("the page is scrolled", "document.body.style.minHeight = '300vh', scrollTo(0, 400), scrollY > 0")
	b.awaitNotice("A peer is down")
	b.screenshot("peer-down-scrolled")

	harness.MustCommand(t, leader, "cluster", "remove", dead.ID, "--yes")
	b.open(root + "/changes?q=" + dead.ID)
	b.click(`main a[href="/peers/` + dead.ID + `"]`)
	b.awaitText("no longer a member", dead.ID)
	b.screenshot("removed-peer")

	b.open(root + "/")
	b.awaitText("2 of 2 peers reachable")
	b.await("the page is scrolled", "document.body.style.minHeight = '300vh', scrollTo(0, 400), scrollY > 0")
	leader.Kill()
	b.awaitNotice("Not live", "s ago)")
	b.await("the overview no longer counts reachable peers", "!("+shows("main", "peers reachable")+")")
	eval[bool](b, "scrollTo(0, 0), true")
	b.screenshot("own-peer-dead")
}

// TestPagesOfWaitingPeer promises that a peer that waits to join says so, and does not claim to be isolated.
func TestPagesOfWaitingPeer(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNewcomer(t, "n4")
	b := openBrowser(t, "status of 404", "status of 503")
	admin, err := n.AdminClient()
	if err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, time.Minute, "the peer has had no leader for long enough to count as isolated", func() error {
		status, err := admin.Status(t.Context())
		if err == nil && status.Alone == nil {
			return errNotYet
		}
		return err
	})
	for _, path := range []string{"/peers", "/topics/orders", "/brokers"} {
		b.open("http://" + n.Admin + path)
		b.awaitNotice("waiting to join a cluster")
		if eval[bool](b, "/isolated|accepting broker|last committed route/.test(document.body.innerText)") {
			t.Errorf("%s:\n%s", path, eval[string](b, "document.body.innerText"))
		}
	}
	b.screenshot("waiting")
}
