package backend

import (
	"slices"
	"testing"

	"namesrv/internal/membership"
)

// TestListenerAddresses promises that each member is listed with its own port, and one with an older release with the
// port of this peer.
func TestListenerAddresses(t *testing.T) {
	members := []membership.Member{
		{Client: "a:1", Listeners: []membership.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 2}}},
		{Client: "b:1", Listeners: []membership.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 3}}},
		{Client: "without:1", Listeners: []membership.Listener{{Name: "default", Port: 1}}},
		{Client: "old:1"},
	}
	for ownPort, want := range map[int][]string{2: {"a:2", "b:3", "old:2"}, 0: {"a:2", "b:3"}} {
		if got := listenerAddresses("outside", members, ownPort); !slices.Equal(got, want) {
			t.Errorf("at a peer with port %d: got %v, want %v", ownPort, got, want)
		}
	}
}
