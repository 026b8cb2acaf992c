package nameserver

import (
	"strings"
	"testing"

	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

func (r *rig) setView(key, value string) {
	r.t.Helper()
	if err := r.service.ChangeView(r.t.Context(), views.Entry{View: "outside", Key: key, Value: value}); err != nil {
		r.t.Fatal(err)
	}
}

// wantAddress checks that the body of a response names exactly one of the addresses that these tests use.
func (c *client) wantAddress(want string, code protocol.Code, ext fields) {
	c.r.t.Helper()
	body := string(c.want(protocol.Success, code, ext).Body)
	for _, addr := range []string{"inner:1", "declared:2", "moved:3", "entry:4"} {
		if strings.Contains(body, addr) != (addr == want) || strings.Contains(body, "outside=") {
			c.r.t.Fatalf("request %d: want %s in %s", code, want, body)
		}
	}
}

// TestResponsesFollowTheView also promises that no cache keeps an address after a change of its sources.
func TestResponsesFollowTheView(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	inside, outside := r.dial(), r.dialFrom("127.0.0.2")
	b := broker{cluster: "c", name: "b", addr: "inner:1", topics: []string{"t", protocol.SyncTopicPrefix + "b"}}
	check := func(want string) {
		t.Helper()
		for _, code := range []protocol.Code{protocol.GetRouteInfoByTopic, protocol.GetBrokerClusterInfo, protocol.GetSystemTopicList} {
			inside.wantAddress("inner:1", code, fields{"topic": "t"})
			outside.wantAddress(want, code, fields{"topic": "t"})
		}
		outside.wantAddress("inner:1", protocol.GetRouteInfoByTopic, fields{"topic": b.topics[1]})
		outside.wantAddress("inner:1", protocol.GetBrokerMemberGroup, fields{"clusterName": "c", "brokerName": "b"})
	}
	declare := func(zone string) {
		b.extra = fields{"__ZONE_NAME": zone}
		inside.register(b)
	}
	declare(";outside=declared:2")
	check("inner:1")
	r.setView(views.From, "127.0.0.2/32")
	check("declared:2")
	declare(";outside=moved:3")
	check("moved:3")
	r.setView("inner:1", "entry:4")
	check("entry:4")
	r.setView("inner:1", "")
	check("moved:3")
	declare("")
	check("inner:1")
}

func TestZonesIgnoreDeclarations(t *testing.T) {
	t.Parallel()
	c := newRig(t).dial()
	c.register(broker{cluster: "c", name: "b", addr: "inner:1", topics: []string{"t", "u"}, extra: fields{"__ZONE_NAME": "z1;outside=declared:2"}})
	for zone, want := range map[string]string{"z1": "inner:1", "z1;outside=h:1": "inner:1", ";outside=h:1": "inner:1", "z2": ""} {
		c.wantAddress(want, protocol.GetRouteInfoByTopic, fields{"topic": "t", "__ZONE_MODE": "true", "__ZONE_NAME": zone})
	}
}
