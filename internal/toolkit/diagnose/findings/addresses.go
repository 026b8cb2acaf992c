package findings

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"namesrv/internal/util/shell"
)

// unreachableAddresses finds brokers whose registered address works only on their own machine.
func unreachableAddresses(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		for _, b := range g.Brokers {
			why := in.whyUnreachable(b)
			if why == "" {
				continue
			}
			found = append(found, Finding{
				Title:   fmt.Sprintf("Clients cannot reach broker %s at %s", g.Name, b.Address),
				Affects: fmt.Sprintf("The address %s. Clients on other machines get errors and timeouts.", why),
				About:   about(kindBroker, g.Name),
				detail:  g.Name + " " + b.Address,
				Fix:     reachFix(g.Name, b),
			})
		}
	}
	return found
}

// reachFix says how clients can reach a broker. For a container, it proposes a view with the address of the container's
// host, from which the broker connects.
func reachFix(name string, b Broker) string {
	const setAddress = "set brokerIP1 in the configuration file of %s to an address that clients can reach, and restart the broker"
	registered, _ := netip.ParseAddrPort(b.Address)
	at := slices.IndexFunc(b.Sources, isOutside)
	if at < 0 || !inContainer(registered.Addr().Unmap()) {
		return byHand(setAddress, name)
	}
	host, _ := netip.ParseAddr(b.Sources[at])
	return byHand("publish the container port of %s, start the peers with --listen outside=0.0.0.0:19876, "+
		"point clients at port 19876, and run:", name) + "\n" +
		shell.Command("namesrv view set outside", b.Address, netip.AddrPortFrom(host.Unmap(), registered.Port()).String()) + "\n" +
		byHand("or, if one address works for all clients, "+setAddress, name)
}

// whyUnreachable returns the reason why clients cannot reach the address of a broker, or "" if there is none.
func (in *Input) whyUnreachable(b Broker) string {
	ip, ok := ipOf(b.Address)
	if strings.LastIndexByte(b.Address, ':') == 0 { // brokerIP1 is empty, so clients connect to their own host
		ip, ok = netip.IPv6Loopback(), true
	}
	switch {
	case !ok:
		return ""
	case ip.IsUnspecified():
		return "does not identify a host"
	case in.isReplacedInView(b):
		return ""
	case ip.IsLoopback() && in.isRemote():
		return "is a loopback address"
	case inContainer(ip) && slices.ContainsFunc(b.Sources, isOutside):
		return "belongs to a container network"
	}
	return ""
}

// isReplacedInView reports whether some clients get another address than the one that the broker has registered.
func (in *Input) isReplacedInView(b Broker) bool {
	return slices.ContainsFunc(in.servedViews(), func(view string) bool { return b.InViews[view] != "" })
}

// isRemote reports whether clients on other machines can use the name servers. If all peers have a loopback address,
// everything runs on one machine, and loopback addresses work.
func (in *Input) isRemote() bool {
	return slices.ContainsFunc(in.Peers, func(p Peer) bool {
		ip, ok := ipOf(p.Client)
		isLocal := ok && ip.IsLoopback() || strings.HasPrefix(p.Client, "localhost:")
		return p.Client != "" && !isLocal
	})
}

// containers is the range from which Docker gives addresses to containers by default. The second variable is the part
// of this range that AWS uses for virtual machines, which clients can reach.
var containers, aws = netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("172.31.0.0/16")

func inContainer(ip netip.Addr) bool { return containers.Contains(ip) && !aws.Contains(ip) }

// isOutside reports whether the source address of a connection does not belong to a container. If a broker in a
// container connects from such an address, its host uses NAT, and clients cannot reach the address of the container.
func isOutside(source string) bool {
	ip, err := netip.ParseAddr(source)
	return err == nil && !containers.Contains(ip.Unmap())
}

// ipOf returns the IP address in a text like HOST:PORT. For a host name, the second result is false.
func ipOf(address string) (ip netip.Addr, ok bool) {
	parsed, err := netip.ParseAddrPort(address)
	return parsed.Addr().Unmap(), err == nil
}
