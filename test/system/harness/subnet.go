package harness

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
)

// testRange is reserved for network tests (RFC 2544), so the default route leads to no real host in it.
var testRange = netip.MustParsePrefix("198.18.0.0/15")

// hostRoutes returns the destinations in all IPv4 routing tables of this machine, except the default route.
func hostRoutes() ([]netip.Prefix, error) {
	out, err := exec.Command("ip", "-4", "-json", "route", "show", "table", "all").Output()
	if err != nil {
		return nil, fmt.Errorf("list the routes: %w", err)
	}
	var routes []struct{ Dst string }
	if err := json.Unmarshal(out, &routes); err != nil {
		return nil, fmt.Errorf("list the routes: %w", err)
	}
	var prefixes []netip.Prefix
	for _, route := range routes {
		if route.Dst == "default" {
			continue
		}
		if !strings.Contains(route.Dst, "/") {
			route.Dst += "/32"
		}
		prefix, err := netip.ParsePrefix(route.Dst)
		if err != nil {
			return nil, fmt.Errorf("list the routes: %w", err)
		}
		prefixes = append(prefixes, prefix)
	}
	return prefixes, nil
}

// freeSubnets returns the /24 subnets of testRange that would shadow none of the routes, in random order.
func freeSubnets(routes []netip.Prefix) []netip.Prefix {
	first := testRange.Addr().As4()
	var free []netip.Prefix
	for _, i := range rand.Perm(1 << (24 - testRange.Bits())) {
		subnet := netip.PrefixFrom(netip.AddrFrom4([4]byte{first[0], first[1] + byte(i>>8), byte(i), 0}), 24)
		isShadowed := func(route netip.Prefix) bool {
			isDefault := route.Bits() <= 1 // VPNs override the default route with 0.0.0.0/1 and 128.0.0.0/1
			return !isDefault && route.Overlaps(subnet)
		}
		if !slices.ContainsFunc(routes, isShadowed) {
			free = append(free, subnet)
		}
	}
	return free
}
