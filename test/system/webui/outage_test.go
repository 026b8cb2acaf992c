//go:build system || long

package webui

import (
	"testing"

	"namesrv/test/system/harness"
)

// TestOverviewWithoutAQuorum promises that the surviving peer does not look healthy, and that the outage comes first.
func TestOverviewWithoutAQuorum(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	b := openBrowser(t)
	b.open("http://" + c.Nodes[0].Admin)
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	b.await("the survivor is isolated", "document.querySelector('.peers .condition.bad')?.textContent == 'isolated'")
	if eval[bool](b, "!!document.querySelector('.peers .condition.good') || /access policy/.test(document.body.textContent)") {
		t.Errorf("the page has a healthy peer, or a reminder about access control:\n%s", eval[string](b, "document.body.innerText"))
	}
	b.screenshot("quorum-lost")
	b.open("http://" + c.Nodes[0].Admin + "/topics")
	b.awaitNotice("This peer is isolated", "stale since", "2 peers are down")
	b.screenshot("quorum-lost-topics")
}
