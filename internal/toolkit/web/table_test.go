package web

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm"
)

var rowTitle = regexp.MustCompile(`<th scope="row"><[^>]*>([^<]*)`)

// rowsOf returns the first cell of each row on a page.
func rowsOf(text string) (names []string) {
	for _, match := range rowTitle.FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// TestSortAndFilter promises that order and filters apply to all parts of a table, and that each count is the number of
// rows to which it leads.
func TestSortAndFilter(t *testing.T) {
	f := newFixture(3)
	f.register("Shop", "a", "10.0.0.1:1", 0, append(makeNames("t", 230), "Shop", "TBW102")...)
	f.register("Shop", "b", "10.0.0.2:1", 0, "t229", "zebra")
	f.register("Shop", "c", "10.0.0.3:1", 0, makeNames("lost", 60)...)
	f.kill("Shop", "c", "10.0.0.3:1")
	f.apply(fsm.WipeWrite("b"))
	f.querying.Clients = []api.RouteClient{{Address: "x", LastRequestMS: 900, Connected: true}, {Address: "y", LastRequestMS: 10000}}
	server := f.serve(t, "")
	for path, want := range map[string]struct {
		rows        int
		first, last string
		text        string
	}{
		"/":                                        {3, "c", "a", `3 brokers</a> (1 gone) · <a href="/topics">291 topics</a> (60 without a route)`},
		"/topics":                                  {50, "lost000", "lost049", `Topics <span class="quiet">291<`},
		"/topics?sort=-name":                       {50, "zebra", "t181", `aria-sort="descending"`},
		"/topics?sort=-name&page=2":                {50, "t180", "t131", `href="?page=3&amp;sort=-name"`},
		"/topics?sort=-queues":                     {50, "t229", "t048", "1–50 of 291"},
		"/topics?sort=name&system=1&page=99":       {43, "t190", "TBW102", "251–293 of 293"},
		"/topics?state=no+route&page=2":            {10, "lost050", "lost059", `no route <span class="quiet">60<`},
		"/topics?state=read+only":                  {1, "zebra", "zebra", `<input type="hidden" name="state" value="read only">`},
		"/topics?q=T22&sort=nonsense&page=-1":      {10, "t220", "t229", `Topics <span class="quiet">10<`},
		"/brokers?sort=-topics":                    {3, "a", "b", `data-label="Topics">230<`},
		"/brokers?state=gone":                      {1, "c", "c", `all <span class="quiet">3<`},
		"/brokers/a?page=5":                        {31, "10.0.0.1:1", "t229", `Topics <span class="quiet">230<`},
		"/brokers/c?page=2":                        {11, "10.0.0.3:1", "lost059", `Former topics <span class="quiet">60<`},
		"/peers?state=follower&sort=-name":         {2, "ns3", "ns2", `Peers <span class="quiet">2<`},
		"/clients?sort=-last-query":                {2, "y", "x", `disconnected <span class="quiet">1<`},
		"/clients?state=routes+found&sort=-client": {1, "x", "x", `Clients <span class="quiet">1<`},
	} {
		_, text := load(t, server, path)
		if rows := rowsOf(text); len(rows) != want.rows || rows[0] != want.first || rows[len(rows)-1] != want.last {
			t.Errorf("%s: want %d rows from %s to %s, got %v", path, want.rows, want.first, want.last, rows)
		}
		if !strings.Contains(text, want.text) {
			t.Errorf("%s: no %q", path, want.text)
		}
	}
}

func TestUserTopicsComeFirst(t *testing.T) {
	all := []string{"BenchmarkTest", "DefaultCluster", "DefaultCluster_REPLY_TOPIC", "broker-a", "payments"}
	f := newFixture(1)
	f.register("DefaultCluster", "broker-a", "10.0.0.1:1", 0, all...)
	f.events = []api.Event{{Title: "broker-a registered", Broker: "broker-a", Topics: all}}
	f.querying.Clients = []api.RouteClient{{Address: "x", Topics: all, MoreTopics: 7, Listener: "outside"}}
	server, topicLink := f.serve(t, ""), regexp.MustCompile(`href="/topics/([^"]*)`)
	for path, want := range map[string]string{
		"/": "and 4 system topics", "/changes": "and 4 system topics", "/clients": "and 9 more", "/clients?q=x": `"Listener">outside`,
		"/topics?system=1": "Hide 4 system topics", "/brokers/broker-a?system=1": "1 topic<", "/search?q=e": "system topic",
	} {
		_, text := load(t, server, path)
		if first := topicLink.FindStringSubmatch(text); !slices.Contains(first, "payments") {
			t.Errorf("%s begins with the topic %v", path, first)
		}
		mustContain(t, text, want)
	}
}

func TestUserTopicsOfAGoneClusterComeFirst(t *testing.T) {
	f := newFixture(1)
	f.events = []api.Event{{Title: "broker-a lost its master", Broker: "broker-a",
		Topics: []string{"DefaultCluster", "DefaultCluster_REPLY_TOPIC", "broker-a", "payments"}}}
	_, text := load(t, f.serve(t, ""), "/changes")
	if first := regexp.MustCompile(`href="/topics/([^"]*)`).FindStringSubmatch(text); !slices.Contains(first, "payments") {
		t.Errorf("the event begins with the topic %v", first)
	}
}
