package findings

import (
	"strings"
	"testing"
)

// After a recovery, an emptied peer must not be told to wait for a bootstrap that will never happen.
func TestPeerOutsideAnExistingClusterIsToldToJoin(t *testing.T) {
	found := blockedBootstrap(&Input{Expected: []ExpectedPeer{
		{Address: "ns1:9875", ID: "ns1", Problem: "peer ns1:9875 has a cluster", Advice: "join it", HasCluster: true},
		{Address: "ns2:9875", ID: "ns2"},
		{Address: "ns3:9875", Problem: "peer ns3:9875 refuses connections"},
	}})
	if len(found) != 1 || !strings.Contains(found[0].Title, "cannot enter") || !strings.Contains(found[0].Fix, "join it") {
		t.Errorf("findings: %+v", found)
	}
}
