package access

import (
	"fmt"
	"net/netip"
)

// Locate sets ContainerNetwork if the caller is in one of the given container networks.
func (s *Sighting) Locate(networks []netip.Prefix) {
	for _, n := range networks {
		if n.Contains(s.From) {
			s.ContainerNetwork = n
		}
	}
}

// gateway returns the address that Docker and Podman give the host by default. Callers from outside can appear under it
// when they use a published port.
func (s Sighting) gateway() netip.Addr { return s.ContainerNetwork.Addr().Next() }

func (s Sighting) isGateway() bool { return s.ContainerNetwork.IsValid() && s.From == s.gateway() }

func (s Sighting) isContainer() bool { return s.ContainerNetwork.IsValid() && !s.isGateway() }

// containerBlock returns the addresses that a recreated container is likely to get. Engines assign addresses in order,
// so 256 of them cover all but the largest networks.
func (s Sighting) containerBlock() netip.Prefix {
	return netip.PrefixFrom(s.From, max(s.ContainerNetwork.Bits(), s.From.BitLen()-8)).Masked()
}

// containerRanges returns containerBlock without the gateway. A policy cannot exclude an address, so this takes ranges
// of doubling size: .2/31, .4/30, and so on.
func (s Sighting) containerRanges() (ranges []netip.Prefix) {
	block := s.containerBlock()
	if !block.Contains(s.gateway()) {
		return []netip.Prefix{block}
	}
	for addr, bits := s.gateway().Next(), s.From.BitLen()-1; bits > block.Bits(); bits-- {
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
func (s Sighting) alsoAdmitted() string {
	switch {
	case s.Key != "" || s.Certificate != "":
	case s.isGateway():
		return fmt.Sprintf("anyone who connects to a published port through the gateway %s", s.From)
	case s.isContainer():
		return fmt.Sprintf("every container in %s, but not the gateway %s", s.containerBlock(), s.gateway())
	}
	return ""
}
