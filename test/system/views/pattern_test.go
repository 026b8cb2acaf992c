//go:build long

package views

import (
	"net/netip"
	"strings"
	"testing"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestPatternForOldBroker promises that a pattern serves the outside clients of a 4.9.7 broker, which cannot declare
// its address.
func TestPatternForOldBroker(t *testing.T) {
	harness.NeedJava(t, rocketmq.V497)
	harness.ParallelJVMs(t)
	s, n := startSite(t, 2)
	config := s.broker(t, 0)
	config.Version = rocketmq.V497
	network := config.Host[:strings.LastIndex(config.Host, ".")]
	harness.MustCommand(t, n, "view", "set", "outside", network+".*:*", harness.GatewayHost+":*")
	b := harness.StartBroker(t, config)
	s.Forward(t, int(netip.MustParseAddrPort(b.Addr).Port()), b.Addr)
	checkChat(t, append(s.startInside(t, rocketmq.V497), s.startOutside(t, rocketmq.V497)...))
}
