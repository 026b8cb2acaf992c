package findings

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// invalidAddresses finds brokers whose address no client can resolve. A broker registers brokerIP1 without checking it.
func invalidAddresses(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		for _, b := range g.Brokers {
			defect := AddressDefect(b.Address)
			if defect == "" || in.isReplacedInView(b) {
				continue
			}
			isMaster, effect := b.ID == 0, "Consumers cannot read from this slave."
			if isMaster {
				effect = "Producers and consumers cannot connect to this master."
			}
			found = append(found, Finding{
				Title:   fmt.Sprintf("Broker %s has registered the invalid address %.300q", g.Name, b.Address),
				Affects: fmt.Sprintf("The address %s. %s", defect, effect),
				About:   about(kindBroker, g.Name),
				Fix: byHand("set brokerIP1 in the configuration file of %s to one IP address or host name, "+
					"with nothing else on the line, and restart the broker", g.Name),
				Blocks: isMaster, Broken: isMaster, detail: g.Name + " " + b.Address,
			})
		}
	}
	return found
}

// hostName is more lenient than DNS, because Docker and hosts files also resolve names such as rmq_broker_1.
var hostName = regexp.MustCompile(`^[\pL\pM\pN_.-]+$`)

func isHost(host string) bool {
	literal := host
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		literal = host[1 : len(host)-1]
	}
	if ip, err := netip.ParseAddr(literal); err == nil {
		return ip.Zone() == "" || hostName.MatchString(ip.Zone())
	}
	return hostName.MatchString(host)
}

// AddressDefect names the likely mistake in an address whose host no client can resolve, and otherwise returns "".
func AddressDefect(address string) string {
	colon := strings.LastIndexByte(address, ':') // as in RocketMQ, where IPv6 needs no brackets
	switch host := address[:max(colon, 0)]; {
	case host == "" || isHost(host): // clients take an empty host for their own
		return ""
	case strings.Contains(host, "#"):
		return "contains a comment, which needs its own line in a properties file"
	case strings.ContainsAny(host, "${"):
		return "contains a variable that was not expanded"
	case strings.ContainsAny(host, " \t"):
		return "contains whitespace"
	}
	return "is not an IP address or host name followed by one port"
}
