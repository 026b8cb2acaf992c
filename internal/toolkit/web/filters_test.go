package web

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/history"
)

// textOf returns a page of a fixture.
func textOf(f *fixture, path string) string {
	return serveOnce(New(Config{Source: f}), path).Body.String()
}

// follow returns the page behind the link with the given text.
func follow(t *testing.T, f *fixture, path, text string) string {
	t.Helper()
	page := textOf(f, path)
	found := regexp.MustCompile(`href="([^"]*)">` + regexp.QuoteMeta(text) + "</a>").FindStringSubmatch(page)
	if found == nil {
		t.Fatalf("%s has no link %q:\n%s", path, text, page)
	}
	return textOf(f, html.UnescapeString(found[1]))
}

func TestFiltersFindWhatListsHide(t *testing.T) {
	f := newFixture(1)
	f.register("c", "broker-a", "10.0.0.1:1", 0, "%RETRY%billing", "orders", "orders-old")
	f.register("c", "broker-a", "10.0.0.2:1", 1)
	f.kill("c", "broker-a", "10.0.0.2:1")
	f.apply(fsm.DeleteTopic("orders-old", ""))
	for path, want := range map[string][]string{
		"/topics?q=%25RETRY%25": {">%RETRY%billing<"},
		"/topics?q=orders-old":  {`href="/topics/orders-old"`, "topic, deleted"},
		"/topics?q=orders":      {`href="/topics/orders"`, "topic, deleted"},
		"/brokers?q=10.0.0.2":   {`href="/brokers/broker-a"`},
	} {
		text := textOf(f, path)
		mustContain(t, text, want...)
		mustLack(t, text, "Nothing matches")
	}
	mustLack(t, textOf(f, "/topics"), "orders-old", "%RETRY%")
	mustLack(t, textOf(f, "/brokers?q=10.0.0"), "in the history")
	mustContain(t, textOf(f, "/brokers?q=10.0.0.3"), "Nothing matches")
}

func TestChangesAreFilteredBeforeTheyAreCut(t *testing.T) {
	f := newFixture(1)
	f.events = append([]api.Event{
		{Kind: history.Outage, Title: "ns3 became unreachable"},
		{Kind: history.Leader, Title: history.QuorumRestored + "ns1 became the leader"},
		{Kind: history.Leader, Title: "ns2 became the leader"},
	}, slices.Repeat([]api.Event{{Kind: history.KV, Title: "a key changed"}}, 6000)...)
	for _, path := range []string{"/changes?q=outage", "/changes?state=outage"} {
		text := textOf(f, path)
		mustContain(t, text, "ns3 became unreachable", "the quorum was restored")
		mustLack(t, text, "ns2 became")
	}
}

func TestChangeLinksToAllItsTopics(t *testing.T) {
	f := newFixture(1)
	f.register("c", "broker-a", "10.0.0.1:1", 0, makeNames("a", 302)...)
	f.register("c", "broker-b", "10.0.0.2:1", 0, makeNames("b", history.MaxNames+10)...)
	text := follow(t, f, "/changes", "299 more")
	mustContain(t, text, ">a000<", ">a301<")
	mustLack(t, text, "broker-b")
	mustContain(t, follow(t, f, "/", "507 more"), ">b499<", "10 more, which the history does not name")
}

func TestRouteShowsBrokenBrokersFirst(t *testing.T) {
	f := newFixture(1)
	for i, broker := range makeNames("b", maxCards+1) {
		f.register("c", broker, fmt.Sprintf("10.0.0.%d:1", i), 0, "orders", "payments")
	}
	f.register("c", "b060", "10.0.1.1:1", 1)
	f.kill("c", "b060", "10.0.0.60:1")
	_, route, _ := strings.Cut(follow(t, f, "/topics", "and 58 more"), `<ul class="route">`)
	first, _, _ := strings.Cut(route, "</li>")
	mustContain(t, first, "b060")
	mustContain(t, route, "?route-page=2")
	mustContain(t, textOf(f, "/topics/orders?route-page=2"), "b059")
}
