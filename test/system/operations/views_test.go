//go:build system || long

package operations

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

func getText(t *testing.T, at *harness.Node, path string) string {
	t.Helper()
	response, err := http.Get("http://" + at.Admin + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestOperatingViews promises that the commands, the page and the address list show a view, and that doctor finds each
// mistake in it.
func TestOperatingViews(t *testing.T) {
	harness.Parallel(t)
	outside, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	first := harness.WriteFile(t, "first.yaml", "views:\n  outside:\n    addresses:\n      239.0.0.1:10911: mq.example.com:1\n")
	n := harness.StartNode(t, "n1", "--listen", "outside="+outside, "--access-policy-file", first)
	run := func(args string) string { return harness.MustCommand(t, n, strings.Fields(args)...) }
	register := func(at, name, addr string) {
		harness.MustCall(t, harness.Dial(t, at), rocketmq.Registration{Cluster: "c", Broker: name, Addr: addr, Topics: []string{"T", "U"}}.Frame())
	}
	wantFindings := func(want ...string) {
		t.Helper()
		if got := describeFindings(findings(t, n)); !slices.Equal(got, want) {
			t.Errorf("findings %q, want %q", got, want)
		}
	}
	register(n.Client, "a", "239.0.0.1:10911")
	register(outside, "b", "239.0.0.2:10911")
	wantFindings("view-lacks-broker b", "broker-uses-view b")
	harness.CheckWords(t, run("topic explain T --view outside"), "b has no address in the view outside", "mq.example.com:1")
	harness.FailingCommand(t, n, 1, []string{`no view "outsied"`}, "topic", "route", "T", "--view", "outsied")

	register(n.Client, "b", "239.0.0.2:10911")
	run("view set outside 239.0.0.*:* mq.example.com:1")
	wantFindings("view-same-address a")
	run("view set outside 239.0.0.2:10911 mq.example.com:2")
	wantFindings()
	harness.CheckWords(t, getText(t, n, "/brokers/b"), "In view outside", "mq.example.com:2")
	harness.CheckWords(t, run("view set outsde h:1 239.0.0.2:10911"), "--listen outsde=", "arguments may be swapped")
	wantFindings("view-lacks-listener n1")
	run("view remove outsde")

	if got := getText(t, n, "/rocketmq/outside"); got != outside {
		t.Errorf("address list without an entry: %q", got)
	}
	run("view set outside " + outside + " mq.example.com:19876")
	if inner, outer := getText(t, n, "/rocketmq/nsaddr"), getText(t, n, "/rocketmq/outside"); inner != n.Client || outer != "mq.example.com:19876" {
		t.Errorf("address lists: %q and %q", inner, outer)
	}
}

// TestViewsAndRulesChangeApart promises that a change of the rules keeps the views, and the other way round.
func TestViewsAndRulesChangeApart(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	apply := func(text string) {
		harness.MustCommand(t, n, "access", "apply", "--force", "--yes", harness.WriteFile(t, "policy.yaml", text))
	}
	show := func() string { return harness.MustCommand(t, n, "access", "show") }
	apply("allow: [{role: read}]\nviews: {outside: {addresses: {'a:1': 'first:1'}}}")
	apply("views: {outside: {addresses: {'a:1': 'second:1'}}}")
	harness.CheckWords(t, show(), "role: read", "second:1")
	harness.MustCommand(t, n, "view", "set", "outside", "b:1", "third:1")
	apply(show())
	harness.FailingCommand(t, n, 1, []string{"line 2", "nothing was changed"}, "access", "apply",
		harness.WriteFile(t, "wrong.yaml", "allow: [{role: admin}]\nviews: {outside: {addresses: {'a:1': 'fourth'}}}"))
	apply("allow: [{role: broker}]")
	harness.MustCommand(t, n, "access", "off")
	harness.CheckWords(t, show(), "There is no policy", "second:1", "third:1")
	harness.CheckWords(t, harness.MustCommand(t, n, "access", "apply", harness.WriteFile(t, "none.yaml", "views: {}")), "removed a:1 → second:1 from the view outside")
	harness.CheckWords(t, harness.MustCommand(t, n, "view", "list"), "No views are defined")
}
