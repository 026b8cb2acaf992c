package access

import (
	"fmt"
	"net/netip"

	"namesrv/admin/api"
)

// gateway returns the address that Docker and Podman give the host by default. Callers from outside can appear under it
// when they use a published port.
func gateway(s api.Sighting) netip.Addr { return s.ContainerNetwork.Addr().Next() }

func isGateway(s api.Sighting) bool { return s.ContainerNetwork.IsValid() && s.From == gateway(s) }

func isContainer(s api.Sighting) bool { return s.ContainerNetwork.IsValid() && !isGateway(s) }

// containerBlock returns the addresses that a recreated container is likely to get. Engines assign addresses in order,
// so 256 of them cover all but the largest networks.
func containerBlock(s api.Sighting) netip.Prefix {
	return netip.PrefixFrom(s.From, max(s.ContainerNetwork.Bits(), s.From.BitLen()-8)).Masked()
}

// containerRanges returns containerBlock without the gateway. A policy cannot exclude an address, so this takes ranges
// of doubling size: .2/31, .4/30, and so on.
func containerRanges(s api.Sighting) (ranges []netip.Prefix) {
	block := containerBlock(s)
	if !block.Contains(gateway(s)) {
		return []netip.Prefix{block}
	}
	for addr, bits := gateway(s).Next(), s.From.BitLen()-1; bits > block.Bits(); bits-- {
		r := netip.PrefixFrom(addr, bits)
		ranges = append(ranges, r)
		for r.Contains(addr) {
			addr = addr.Next()
		}
	}
	if !contain(ranges, s.From) { // as in a /31; an empty list would match everyone
		ranges = append(ranges, single(s.From))
	}
	return ranges
}

// alsoAdmitted describes who else matches the narrowRule of a caller in a container network, or returns "".
func alsoAdmitted(s api.Sighting) string {
	switch {
	case s.Key != "" || s.Certificate != "":
	case isGateway(s):
		return fmt.Sprintf("anyone who connects to a published port through the gateway %s", s.From)
	case isContainer(s):
		return fmt.Sprintf("every container in %s, but not the gateway %s", containerBlock(s), gateway(s))
	}
	return ""
}
