//go:build system || long

package webui

import (
	"time"

	"github.com/chromedp/chromedp/kb"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// pressLink presses Enter on the first link or button that matches a selector and begins with a text.
func (b *browser) pressLink(selector, text string) {
	b.t.Helper()
	b.await("the focus is on "+text, `(() => { const e = [...document.querySelectorAll('`+selector+`')].find(e => e.textContent.startsWith('`+text+`'));
		e?.focus(); return e === document.activeElement })()`)
	b.pressKeys(kb.Enter)
}

// sortsAndFilters sorts and filters the topics with the keyboard. The choices and the focus must survive a live update, and
// the Back button must undo them.
func (b *browser) sortsAndFilters(c *harness.Cluster, root string) {
	b.t.Helper()
	const firstRow = "document.querySelector('tbody th').textContent"
	b.open(root + "/topics")
	b.pressLink("thead a", "Name")
	b.await("the table is sorted", "document.querySelector('[aria-sort=ascending]')?.textContent === 'Name'")
	b.pressKeys(kb.Enter)
	b.await("the order is reversed", firstRow+" === 'stock'")
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		b.t.Fatal(err)
	}
	added := rocketmq.Registration{Cluster: "shop", Broker: "broker-e", Addr: addr, Topics: []string{"vouchers", "wishes"}, Counter: 1}
	harness.StartFleet(b.t, c, []rocketmq.Registration{added}, time.Second, c.Clients()...)
	b.await("the new topic comes first, and the focus stays", firstRow+" === 'wishes' && document.activeElement.textContent === 'Name'")
	b.pressLink(".states a", "no route")
	b.await("only topics without a route remain", firstRow+" === 'returns' && document.querySelectorAll('tbody tr').length === 2")
	eval[bool](b, "history.back(), true")
	b.await("all topics are back", firstRow+" === 'wishes'")
}

// copiesCommand copies a command inside a sentence. It takes away navigator.clipboard, which a page from another machine
// has only with HTTPS.
func (b *browser) copiesCommand(root string) {
	b.t.Helper()
	b.open(root + "/settings")
	eval[bool](b, `Object.defineProperty(navigator, 'clipboard', {value: undefined}),
		document.addEventListener('copy', () => window.copied = getSelection().toString()), true`)
	b.pressLink(".command + button", "Copy")
	b.await("the command is copied", "window.copied === 'namesrv access suggest'")
}

// seesLoad asks one peer for routes. The page of another peer must draw them, and name the client that asks for
// a mistyped topic.
func (b *browser) seesLoad(c *harness.Cluster, root string) {
	b.t.Helper()
	b.open(root + "/peers/" + c.Nodes[0].ID)
	harness.Eventually(b.t, time.Minute, "the chart of route queries has a height", func() error {
		if err := rocketmq.ErrorOf(rocketmq.Query(b.ctx, c.Nodes[0].Client, rocketmq.RouteOf("orders"))); err != nil {
			return err
		}
		if !eval[bool](b, "document.querySelector('.chart .area')?.getBBox().height > 0 && document.querySelector('.chart b').textContent !== '0'") {
			return errNotYet
		}
		return nil
	})
	b.open(root + "/topics/order")
	if _, err := rocketmq.Query(b.ctx, c.Nodes[0].Client, rocketmq.RouteOf("order")); err != nil {
		b.t.Fatal(err)
	}
	b.await("the page of a mistyped topic names the client and the right topic",
		`document.querySelector('table.clients') !== null && document.querySelector('.names a').textContent === 'orders'`)
}
