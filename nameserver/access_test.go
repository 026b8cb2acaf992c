package nameserver

import (
	"net/netip"
	"slices"
	"testing"

	"namesrv/remoting/protocol"
)

// TestChangesFrom promises that clients outside the networks of Config.ChangesFrom can read, but change nothing. The
// test sends every request code that the server supports. If a new request code only reads, add it to the list in this
// test.
func TestChangesFrom(t *testing.T) {
	r := newRig(t, func(c *Config) { c.ChangesFrom = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} })
	r.dial().register(master("t1", "t2"))
	reads := []protocol.Code{
		protocol.GetRouteInfoByTopic, protocol.GetKVConfig, protocol.GetKVListByNamespace, protocol.GetBrokerClusterInfo, protocol.GetBrokerMemberGroup,
		protocol.GetAllTopicList, protocol.GetTopicsByCluster, protocol.GetSystemTopicList, protocol.GetUnitTopicList,
		protocol.GetHasUnitSubTopicList, protocol.GetHasUnitSubUnunitTopicList, protocol.GetNamesrvConfig, protocol.GetControllerConfig,
	}
	stranger := r.dialFrom("127.0.0.2")
	for _, code := range r.service.Codes() {
		if refused := stranger.call(code, fields{"clusterName": "c", "brokerName": "b"}).Code == protocol.NoPermission; refused == slices.Contains(reads, code) {
			t.Errorf("request %d: refused %v", code, refused)
		}
	}
	stranger.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
}
