//go:build system || long

package webui

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

var errNotYet = errors.New("not yet")

// htmlName is a name of a topic or key that contains HTML. If a page shows it without escaping it, the browser runs a
// script.
const htmlName = `"><script>console.error("injected")</script><img src=x onerror=alert(1)>`

// TestPages promises that every web page opens without an error, that an open page shows changes without a reload, and
// that the search, the links and the tables can be used with the keyboard.
func TestPages(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	harness.StartFleet(t, c, []rocketmq.Registration{
		{Cluster: "shop", Broker: "broker-a", Addr: "239.7.0.1:10911", Topics: []string{"orders", "payments"}, Counter: 1},
		{Cluster: "shop", Broker: "broker-b", Addr: "239.7.0.2:10911", Topics: []string{"orders", htmlName}, Counter: 1},
	}, time.Second, c.Clients()...)
	harness.MustCommand(t, c.Nodes[0], "kv", "put", htmlName, htmlName, htmlName)
	b, root := openBrowser(t), "http://"+c.Nodes[2].Admin
	b.followLinks(root)
	b.seesChange(c, root)
	b.searchTopic(root)
	b.usesKeyboard(root)
	b.copiesCommand(root)
	b = openBrowser(t, "status of 404") // the page of a topic without a route has the status 404
	b.findsLostTopic(c, root)
	b.sortsAndFilters(c, root)
	b.seesLoad(c, root)
}

// followLinks opens the overview and all pages that can be reached from it through links. It ignores the query part of
// each link, and therefore opens only the first part of a long list.
func (b *browser) followLinks(root string) {
	b.t.Helper()
	seen, next := map[string]bool{}, []string{"/"}
	for len(next) > 0 {
		path := next[0]
		if next = next[1:]; seen[path] {
			continue
		}
		seen[path] = true
		b.open(root + path)
		if title := eval[string](b, "document.querySelector('main h1').textContent"); title == "" || strings.Contains(title, "currently unavailable") {
			b.t.Errorf("%s has the title %q", path, title)
		}
		next = append(next, eval[[]string](b, "[...document.querySelectorAll('a')].map(a => a.pathname)")...)
	}
	for _, path := range []string{"/brokers", "/topics", "/peers", "/kv", "/settings", "/topics/payments", "/brokers/broker-b", "/peers/n1"} {
		if !seen[path] {
			b.t.Errorf("no link leads to %s, only to %v", path, seen)
		}
	}
}

// seesChange opens the list of topics and then registers a broker with new topics. The open page must show them
// without a reload.
func (b *browser) seesChange(c *harness.Cluster, root string) {
	b.t.Helper()
	b.open(root + "/topics")
	eval[bool](b, "window.loadedOnce = true")
	b.await("the page is live", "!document.getElementById('live').hidden")
	added := rocketmq.Registration{Cluster: "shop", Broker: "broker-c", Addr: "239.7.0.3:10911", Topics: []string{"shipments", "stock"}, Counter: 1}
	harness.StartFleet(b.t, c, []rocketmq.Registration{added}, time.Second, c.Clients()...)
	b.await("the new topic appears", "document.querySelector('main').textContent.includes('shipments')")
	if !eval[bool](b, "window.loadedOnce === true") {
		b.t.Error("the page was loaded again as a whole")
	}
}

// searchTopic finds a topic with the search field of the page, and opens the page of this topic. It uses only the
// keyboard: the key / selects the search field, and the arrow keys choose a result.
func (b *browser) searchTopic(root string) {
	b.t.Helper()
	b.open(root + "/")
	b.pressSlash()
	b.pressKeys("pay")
	b.await("the search finds a topic", "document.querySelector('#hits a')?.textContent.includes('payments') === true")
	b.pressKeys(kb.ArrowDown + kb.Enter)
	b.await("the page of the topic opens", "location.pathname === '/topics/payments'")
}

// usesKeyboard opens the list of brokers without a mouse, with the keys Tab and Enter.
func (b *browser) usesKeyboard(root string) {
	b.t.Helper()
	b.open(root + "/")
	for range 10 {
		b.pressKeys(kb.Tab)
		if eval[string](b, "document.activeElement.textContent") == "Brokers" {
			b.pressKeys(kb.Enter)
			b.await("the list of brokers opens", "location.pathname === '/brokers'")
			return
		}
	}
	b.t.Error("the key Tab does not reach the link to the brokers")
}

// findsLostTopic searches for a topic whose only broker has died. The page must say which broker to start.
func (b *browser) findsLostTopic(c *harness.Cluster, root string) {
	b.t.Helper()
	lost := rocketmq.Registration{Cluster: "shop", Broker: "broker-d", Addr: "239.7.0.4:10911", Topics: []string{"refunds", "returns"}, Counter: 1}
	harness.StartFleet(b.t, c, []rocketmq.Registration{lost}, time.Second, c.Clients()...).Stop()
	b.open(root + "/topics")
	b.await("the topic has no route", "document.querySelector('main').textContent.includes('no route')")
	b.pressSlash()
	b.pressKeys("refunds" + kb.Enter)
	b.await("the page of the topic says what to do", "location.pathname === '/topics/refunds' && document.querySelector('main').textContent.includes('Start broker-d')")
}

// TestSignIn promises that the web page asks for the token of the HTTP port only once. Afterwards, a cookie permits
// the browser to read the pages, but not to use the API.
func TestSignIn(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1", "--admin-token-file", harness.WriteFile(t, "token", "correct-horse\n"))
	b := openBrowser(t, "status of 401") // status 401 is expected: for a wrong token, and for the request to the API
	b.open("http://" + n.Admin + "/topics?q=x")
	b.enterToken("wrong")
	b.await("the page refuses a wrong token", "document.querySelector('[role=alert]') !== null")
	b.enterToken("correct-horse")
	b.await("the requested page opens", "document.querySelector('h1')?.textContent.startsWith('Topics') === true && location.search === '?q=x'")
	if status := eval[int](b, "(() => { const r = new XMLHttpRequest(); r.open('GET', '/v1/topics', false); r.send(); return r.status })()"); status != 401 {
		t.Errorf("the cookie opens the API with status %d, want 401", status)
	}
	if cookies := eval[string](b, "document.cookie"); cookies != "" {
		t.Errorf("scripts can read the cookie %q", cookies)
	}
}

// enterToken types a token into the sign-in page and sends it. It first waits for the focus, because the browser focuses
// the field only when it draws the page. Earlier keys would be lost.
func (b *browser) enterToken(token string) {
	b.t.Helper()
	b.await("the field for the token has the focus", "document.activeElement?.id === 'token'")
	b.pressKeys(token + kb.Enter)
}
