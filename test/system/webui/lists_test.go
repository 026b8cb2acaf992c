//go:build system || long

package webui

import (
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestListsAndSearch promises that viewers find what they look for, and that lists describe it correctly.
func TestListsAndSearch(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	c := &harness.Cluster{Nodes: []*harness.Node{n}}
	long := "long-" + strings.Repeat("x", 300)
	harness.StartFleet(t, c, []rocketmq.Registration{
		{Cluster: "shop", Broker: "broker-a", Addr: "239.7.0.1:10911", Topics: []string{"orders", long}, Counter: 1},
		{Cluster: "shop", Broker: "broker-b", Addr: "239.7.0.2:10911", Topics: []string{"payments", "stock"}, Counter: 1},
	}, time.Second, n.Client)
	harness.StartFleet(t, c, []rocketmq.Registration{
		{Cluster: "shop", Broker: "broker-c", Addr: "239.7.0.3:10911", Topics: []string{"refunds", "returns"}, Counter: 1},
	}, time.Second, n.Client).Stop()
	b, root := openBrowser(t, "status of 404"), "http://"+n.Admin
	b.keepsFilter(root)
	b.findsByAddressAndLongName(root)
	b.filtersClients(n, root)
	b.readsKV(n, root)
	b.copiesWholeCommand(root)
	b.seesOneWayTopics(n, root)
}

const rowNames = "[...document.querySelectorAll('tbody th .name')].map(e => e.textContent).join()"

// keepsFilter filters brokers by address. The text must survive a click elsewhere, and go away with the Back button.
func (b *browser) keepsFilter(root string) {
	b.t.Helper()
	b.open(root + "/brokers")
	b.awaitText("gone")
	b.click("#filter")
	b.pressKeys("7.0.2")
	b.click("h1")
	b.await("the filter applies", rowNames+" === 'broker-b' && document.getElementById('filter').value === '7.0.2'")
	eval[bool](b, "history.back(), true")
	b.await("the filter is gone", rowNames+".includes('broker-a') && document.getElementById('filter').value === ''")
}

func (b *browser) findsByAddressAndLongName(root string) {
	b.t.Helper()
	b.open(root + "/")
	b.pressSlash()
	b.pressKeys("239.7.0.3")
	b.await("the search finds the dead broker", shows("#hits", "broker-c", "gone"))
	// On a tap, Safari takes the focus from the field without giving it to the link.
	if eval[bool](b, "document.activeElement.blur(), document.getElementById('hits').hidden") {
		b.t.Error("the results close when the field loses the focus")
	}
	b.click("footer")
	b.await("a click elsewhere closes the results", "document.getElementById('hits').hidden")

	b.open(root + "/search?q=long-")
	b.click("#found a")
	b.awaitText("long-xxx", "8 queues on 1 of")
}

func (b *browser) filtersClients(n *harness.Node, root string) {
	b.t.Helper()
	harness.MustCall(b.t, harness.Dial(b.t, n.Client), rocketmq.RouteOf("payments"))
	b.open(root + "/clients?q=payments")
	b.await("the client is listed", shows("table.clients", "payments"))
	b.open(root + "/clients?q=stock")
	b.awaitText("Nothing matches")
}

func (b *browser) readsKV(n *harness.Node, root string) {
	b.t.Helper()
	harness.MustCommand(b.t, n, "kv", "put", "app", "large", strings.Repeat("v", 3000)+"the-end")
	harness.MustCommand(b.t, n, "kv", "put", "app", "small", "v")
	b.open(root + "/kv/app?q=other")
	b.awaitText("2 keys", "Nothing matches")
	b.open(root + "/kv/app")
	b.pressLink("td a", "Show the whole value")
	b.awaitText("the-end")
	b.screenshot("kv-value")
}

func (b *browser) copiesWholeCommand(root string) {
	b.t.Helper()
	b.open(root + "/topics/invoices")
	eval[bool](b, `Object.defineProperty(navigator, 'clipboard', {value: {writeText: text => window.copied = text}}), true`)
	b.pressLink(".command + button", "Copy")
	b.await("the command is copied with its arguments",
		`/^mqadmin updateTopic -n \S+ -c shop -t invoices -a \+message.type=TYPE$/.test(window.copied)`)
	b.screenshot("missing-topic")
}

// seesOneWayTopics lists a topic without the read permission, and one without read queues.
func (b *browser) seesOneWayTopics(n *harness.Node, root string) {
	b.t.Helper()
	broker := rocketmq.Registration{Cluster: "shop", Broker: "broker-d", Addr: "239.7.0.4:10911",
		Topics: []string{"one-way-a", "one-way-b"}, Counter: 1}
	request := broker.Frame()
	body := strings.Replace(string(request.Body), `"perm":6`, `"perm":2`, 1)
	before, after, _ := strings.Cut(body, `"perm":6,"readQueueNums":8`)
	request.Body = []byte(before + `"perm":6,"readQueueNums":0` + after)
	request.Fields["bodyCrc32"] = "0" // no checksum
	harness.MustCall(b.t, harness.Dial(b.t, n.Client), request)
	b.open(root + "/topics?q=one-way")
	b.await("both topics are write only",
		"[...document.querySelectorAll('tbody .condition.warn')].map(e => e.textContent).join() === 'write only,write only'")
}
