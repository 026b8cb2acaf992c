package controller

import (
	"testing"

	"namesrv/admin/api"
)

// TestMetadataNamesTheListener promises that a caller is sent to the listener at which it has asked whenever an address
// of it is known, and otherwise to the advertised address of the leader.
func TestMetadataNamesTheListener(t *testing.T) {
	members := []api.Member{
		{ID: "a", Member: "a", Client: "a:1", Listeners: []api.Listener{{Name: "brokers", Host: "a", Port: 2}}},
		{ID: "b", Member: "b", Client: "b:1", Listeners: []api.Listener{{Name: "brokers", Host: "fd00::b", Port: 3}}},
		{ID: "old", Member: "old", Client: "old:1"},
		{ID: "nat", Member: "nat", Client: "nat:1", Listeners: []api.Listener{{Name: "brokers", Port: 4}}},
	}
	peers := map[string]string{"default": "a:a:1;b:b:1;old:old:1;nat:nat:1;", "brokers": "a:a:2;b:[fd00::b]:3;old:old:1;nat:nat:1;"}
	for _, c := range []struct{ listener, own, leader, want string }{
		{"default", "a", "b", "b:1"},
		{"brokers", "a", "b", "[fd00::b]:3"},
		{"brokers", "a", "old", "a:2"},
		{"brokers", "a", "nat", "a:2"},
		{"brokers", "nat", "nat", "nat:1"},
		{"brokers", "nat", "old", "old:1"},
		{"brokers", "a", "", ""},
	} {
		for i := range members {
			members[i].Leader = members[i].ID == c.leader
		}
		got := metadataAt(c.listener, members, c.own)
		if got["controllerLeaderAddress"] != c.want || got["controllerLeaderId"] != c.leader || got["peers"] != peers[c.listener] {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
