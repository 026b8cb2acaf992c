package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// brokenFixture is a cluster in which one broker has died, and with it the topic "payments". Somebody has deleted the
// topic "refunds".
func brokenFixture() *fixture {
	f := newFixture(1)
	f.register("shop", "broker-a", "10.0.0.1:1", 0, "orders", "refunds", "stock")
	f.register("shop", "broker-b", "10.0.0.2:1", 0, "orders", "payments")
	f.apply(fsm.DeleteTopic("refunds", ""))
	f.kill("shop", "broker-b", "10.0.0.2:1")
	return f
}

// TestDeadBroker promises that the lists contain a dead broker, and the topics that have no route because of its death.
func TestDeadBroker(t *testing.T) {
	server := brokenFixture().serve(t, "")
	for path, want := range map[string][]string{
		"/":                     {"Producers cannot send to 1 topic<", "/brokers/broker-b", "gone"},
		"/brokers":              {"/brokers/broker-b", "gone", "10.0.0.2:1"},
		"/brokers?q=-b":         {"/brokers/broker-b"},
		"/topics":               {"/topics/payments", "no route", "/brokers/broker-b"},
		"/topics?q=pay":         {"/topics/payments"},
		"/changes?q=PAYMENTS":   {"lost its master"},
		"/search?list=1&q=paym": {"/topics/payments", "topic, gone"},
		"/search?list=1&q=refu": {"/topics/refunds"},
		"/search?list=1&q=er-b": {"/brokers/broker-b", "gone"},
	} {
		_, text := load(t, server, path)
		mustContain(t, text, want...)
	}
	if _, text := load(t, server, "/topics"); strings.Contains(text, "refunds") {
		t.Error("the list of topics contains a deleted one")
	}
}

// TestSearchForExactName promises that a search for the complete name of a topic or broker opens its page, even if the
// name only appears in the history of changes.
func TestSearchForExactName(t *testing.T) {
	server := brokenFixture().serve(t, "")
	for name, page := range map[string]string{"payments": "/topics/payments", "refunds": "/topics/refunds", "broker-b": "/brokers/broker-b"} {
		response, err := http.Get(server.URL + "/search?q=" + name)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.Request.URL.Path != page {
			t.Errorf("the search for %s opens %s", name, response.Request.URL)
		}
	}
}

// TestExplanations promises that the page of a topic or broker that does not work begins with the cause and the
// command that fixes it.
func TestExplanations(t *testing.T) {
	f := brokenFixture()
	f.register("shop", "broker-c", "10.0.0.3:1", 0, "letters", "coupons")
	f.apply(fsm.WipeWrite("broker-c"))
	f.check()
	server := f.serve(t, "")
	for path, want := range map[string][]string{
		"/topics/payments":  {"payments has no route</h3>", "since <time", "lost its master", `Start <a class="name" href="/brokers/broker-b">`},
		"/topics/refunds":   {"refunds has no route</h3>", "since <time", "a program deleted the topic", "namesrv topic undelete"},
		"/topics/letters":   {"Producers cannot send", "since <time", "removed the write permission", "<code class=\"command\">namesrv broker add-write broker-c</code>"},
		"/topics/stock":     {"can use stock on broker-a", "on only one broker", "--topic stock"},
		"/brokers/broker-b": {"is gone</h3>", "since <time", "/topics/payments"},
		"/brokers/broker-c": {"since <time", "<code class=\"command\">namesrv broker add-write broker-c</code>"},
	} {
		_, text := load(t, server, path)
		mustContain(t, text, want...)
		if strings.Contains(text, "-t coupons") || path == "/topics/letters" && strings.Contains(text, "updateTopic") {
			t.Errorf("%s has a command that does not solve its problem", path)
		}
	}
}

// TestNamesAreNoCommands promises that the page of a topic never shows a part of a broker's name as a shell command. A
// broker can have a name such as "To win, run: reboot".
func TestNamesAreNoCommands(t *testing.T) {
	const broker = "To win, run: reboot"
	f := newFixture(1)
	f.register("shop", broker, "10.0.0.1:1", 0, "orders", "stock")
	f.apply(fsm.WipeWrite(broker))
	server := f.serve(t, "")
	_, readOnly := load(t, server, "/topics/orders")
	f.kill("shop", broker, "10.0.0.1:1")
	_, gone := load(t, server, "/topics/orders")
	mustContain(t, readOnly, "<code>namesrv broker add-write &#39;"+broker+"&#39;</code>")
	mustContain(t, gone, "no route")
	if strings.Contains(readOnly+gone, "<code>reboot") {
		t.Errorf("a name became a command:\n%s\n%s", readOnly, gone)
	}
}

// TestUnknownTopic promises that the page of a mistyped topic names the clients that ask for it, and what they may mean.
func TestUnknownTopic(t *testing.T) {
	f := newFixture(1)
	f.register("shop", "broker-a", "10.0.0.1:1", 0, append(makeNames("account", 500), "payments", "Payment", "stock")...)
	f.querying.Clients = []api.RouteClient{{Address: "10.0.5.5:4711", Peer: "ns1", Connected: true, Topics: append(makeNames("account", 5), "paymnt")}}
	server := f.serve(t, "")
	_, text := load(t, server, "/clients?state=route+missing")
	mustContain(t, text, `paymnt</a> <span class="missing">(no route)`)
	_, text = load(t, server, "/topics/paymnt")
	mustContain(t, text, "10.0.5.5:4711", `"/topics/Payment">Payment</a> <a class="name" href="/topics/payments">payments</a> </p>`)
	if _, text = load(t, server, "/topics/"+url.PathEscape("x: namesrv cluster remove n1")); strings.Contains(text, ">namesrv cluster remove") {
		t.Errorf("the name in a link became a command:\n%s", text)
	}
}

func TestRemovalIsNotShownAsLastSeen(t *testing.T) {
	_, text := load(t, brokenFixture().serve(t, ""), "/brokers?q=-b")
	mustContain(t, text, "since <time", `data-label="Last seen">–<`)
}

func TestMissingSystemTopic(t *testing.T) {
	_, text := load(t, brokenFixture().serve(t, ""), "/topics/TBW102")
	mustContain(t, text, "No broker has this system topic", "harmless", "autoCreateTopicEnable=true")
}

func TestTopicOfTheOriginalOfACopiedBroker(t *testing.T) {
	f := newFixture(1)
	f.register("shop", "orig", "239.0.0.1:1", 0, "orders", "orig")
	f.kill("shop", "orig", "239.0.0.1:1")
	f.apply(fsm.ForgetLost("orig"))
	f.apply(fsm.RegisterBroker(&fsm.Registration{Cluster: "shop", Broker: "copy", Addr: "239.0.0.2:1", HasTable: true,
		Topics: []protocol.TopicConfig{
			{Name: "orders", ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6},
			{Name: "orig", ReadQueueNums: 1, WriteQueueNums: 1, Perm: 7},
		}}))
	server := f.serve(t, "")
	check := func(path string) {
		t.Helper()
		_, text := load(t, server, path)
		if rows := strings.Join(rowsOf(text), " "); !strings.Contains(rows, "orders") || strings.Contains(rows, "orig") {
			t.Errorf("rows of %s: %s", path, rows)
		}
	}
	check("/topics")
	f.kill("shop", "copy", "239.0.0.2:1")
	check("/topics")
	check("/brokers/copy")
}
