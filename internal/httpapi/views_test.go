package httpapi

import (
	"slices"
	"testing"

	"namesrv/admin/api"
)

// TestListenerAddresses promises that each member is listed with its own port.
func TestListenerAddresses(t *testing.T) {
	members := []api.Member{
		{Client: "a:1", Listeners: []api.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 2}}},
		{Client: "b:1", Listeners: []api.Listener{{Name: "default", Port: 1}, {Name: "outside", Port: 3}}},
		{Client: "without:1", Listeners: []api.Listener{{Name: "default", Port: 1}}},
	}
	if got, want := listenerAddresses("outside", members), []string{"a:2", "b:3"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
