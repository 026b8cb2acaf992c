//go:build system || long

package manual

import (
	"io"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestViewsPage promises that the commands and the file in docs/views.md give outside clients other addresses.
func TestViewsPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "views.md#Address views", "ns1")
	p.add(t, "reference/views.md#Choose the view by network")
	ns1 := p.hosts["ns1"]
	const inner, outer = "10.0.4.10:10911", "mq.example.com:30911"
	p.run(t, "namesrv server")
	p.register(t, broker("broker-a", inner, "TopicA"))
	checkRoutes := func() {
		t.Helper()
		for port, want := range map[string]string{":9876": inner, ":19876": outer} {
			harness.CheckWords(t, string(harness.Query(t, ns1.Address+port, rocketmq.RouteOf("TopicA")).Body), want)
		}
	}
	p.run(t, "view set outside "+inner, outer)
	checkRoutes()

	for len(p.unused) > 0 {
		p.runBlock(t, p.unused[0])
	}
	harness.CheckWords(t, ns1.Run(t, "namesrv view list"), "203.0.113.7")

	file := harness.WriteFile(t, "views.yaml", harness.PageBlocks(t, "reference/views.md", "yaml")[0].Text)
	ns1.Run(t, "namesrv view remove outside; namesrv access apply "+file)
	checkRoutes()
}

// TestAddressServerPage promises that the commands in docs/views.md let another host read the list of name
// servers without a token, and give outside clients their own list.
func TestAddressServerPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "views.md#The address server", "ns1", "app")
	p.add(t, "reference/views.md#Address list for external clients")
	p.run(t, "namesrv server")
	p.await(t, "curl -s http://ns1:9874/rocketmq/anything", p.clientPort("ns1"))
	if got := p.run(t, "/rocketmq/nsaddr"); got != p.clientPort("ns1") {
		t.Errorf("the list is %q, want %q", got, p.clientPort("ns1"))
	}
	p.run(t, "--listen outside")
	p.await(t, "curl -s http://ns1:9874/rocketmq/outside", p.hosts["ns1"].Address+":19876")
	p.run(t, "view set")
	if got := p.hosts["app"].Run(t, "curl -fsS http://ns1:9874/rocketmq/outside"); got != "203.0.113.10:19876" {
		t.Errorf("the list for outside clients is %q, want only the mapped address", got)
	}
}

// TestProxyProtocolPage promises that the command in docs/views.md shows the address in a PROXY header, and
// that doctor reports a malformed header. The test plays the load balancer.
func TestProxyProtocolPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "views.md#Load balancers", "ns1")
	p.hosts["ns1"].Serve(t, "namesrv server")
	p.register(t, broker("broker-a", "239.0.4.10:10911", "TopicA"))
	queryBehind := func(header string) error {
		nc := harness.DialTCP(t, p.clientPort("ns1"))
		if _, err := io.WriteString(nc, header); err != nil {
			return err
		}
		return rocketmq.ErrorOf(harness.Exchange(nc, rocketmq.RouteOf("TopicA")))
	}
	if err := queryBehind("PROXY TCP4 192.0.2.7 192.0.2.1 4711 9876\r\n"); err != nil {
		t.Fatal(err)
	}
	p.run(t, "client list", "192.0.2.7", " via ")

	if queryBehind("PROXY TCP4\r\n") == nil {
		t.Error("a request behind a malformed header was answered")
	}
	p.await(t, "namesrv doctor -o json", "refused-clients")
}
