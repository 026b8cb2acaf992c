//go:build system || long

package harness

import (
	"net/netip"
	"slices"
	"testing"
)

func TestFreeSubnetsAvoidRoutes(t *testing.T) {
	for route, want := range map[string]int{
		"10.0.0.0/8":     512,
		"128.0.0.0/1":    512,
		"198.19.3.7/32":  511,
		"198.18.0.0/16":  256,
		"198.18.0.0/15":  0,
		"198.0.0.0/8":    0,
		"198.18.64.0/23": 510,
	} {
		if got := len(freeSubnets([]netip.Prefix{netip.MustParsePrefix(route)})); got != want {
			t.Errorf("with a route to %s, %d subnets are free, want %d", route, got, want)
		}
	}
}

func TestSubnetOfANetworkIsNotFree(t *testing.T) {
	used := netip.MustParseAddr(startNetwork(t, 1).Host(0).IP)
	routes, err := hostRoutes()
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(freeSubnets(routes), func(subnet netip.Prefix) bool { return subnet.Contains(used) }) {
		t.Errorf("the subnet of %s is offered again, although this machine has a route to it", used)
	}
}
