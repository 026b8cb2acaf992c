//go:build long

package operations

import (
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestControllerMigration promises that the peers can replace an Apache controller while brokers run: the master stays
// the same, and every message can be sent. The brokers connect to the Apache controller through a relay. In the short
// form of the test, the relay later forwards their connections to a peer. In the long form, the test changes the
// setting controllerAddr of the brokers to the addresses of the peers. The brokers notice this within two minutes.
func TestControllerMigration(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	c := harness.StartCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", "enableControllerInNamesrv=true\n"))
	stock, err := rocketmq.StartStock(harness.Context(t, time.Minute), rocketmq.StockConfig{Dir: t.TempDir(), Controller: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stock.Kill)
	relay := harness.StartRelay(t, stock.Controller)
	p := harness.StartBrokerGroup(t, 2, c.Clients(), []string{relay.Addr})
	before, failures := p.AwaitInSync(t), len(p.Failed())

	stock.Kill() // stop the old controller first, because it would elect another master as soon as a broker disconnects from it
	if harness.Long() {
		harness.MQAdmin(t, rocketmq.Default, "updateBrokerConfig", "-n", c.Nodes[0].Client, "-c", "DefaultCluster", "-a", "true",
			"-k", "controllerAddr", "-v", strings.Join(c.Clients(), ";"))
	} else {
		relay.SetTarget(c.Nodes[0].Client)
	}
	p.Controllers = c.Clients()
	began := time.Now()
	after := p.AwaitInSync(t)
	t.Logf("the peers knew the master after %v: %+v, before %+v", harness.Since(began), after, before)
	if after.Addr != before.Addr || after.Epoch != before.Epoch {
		t.Error("there was an election")
	}
	for _, err := range p.Failed()[failures:] {
		t.Error(err)
	}
	p.Check(t)
}
