package clientcheck

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"namesrv/internal/util/hostport"
	"namesrv/internal/util/input"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/sysio"
)

const scheme = "http://" // clients ignore it in front of a name server's address

// ParseList returns the addresses that a list is meant to contain. [Run] reports whether clients read it that way.
func ParseList(list string) ([]string, error) {
	var addrs []string
	for _, entry := range input.List(list) {
		addr, isURL := strings.CutPrefix(entry, scheme)
		if isURL && strings.Contains(addr, "/") {
			return nil, fmt.Errorf("%q has a path: use HOST:PORT, or for an address server, the list that it returns", entry)
		}
		if _, err := hostport.Parse(addr); err != nil {
			return nil, err
		}
		addrs = append(addrs, addr)
	}
	return input.List(addrs...), nil
}

// judgeList reads the list like the Java client, which splits only at semicolons, trims nothing, and ignores empty
// entries only at the end.
func (c *checker) judgeList() []Result {
	r, list := Result{Check: "name-server"}, c.List
	advice := "Give Java clients exactly this list: " + shell.Word(strings.Join(c.NameServers, ";"))
	if strings.HasPrefix(strings.TrimSpace(list), scheme) {
		list = list[strings.LastIndex(list, "/")+1:]
	}
	entries := strings.Split(strings.TrimRight(list, ";"), ";")
	for _, entry := range entries {
		if !slices.Contains(c.NameServers, entry) {
			return []Result{r.with(Failed, fmt.Sprintf("Java clients take %q for a name server's address", entry),
				"They split the list only at ASCII semicolons, and keep spaces. "+advice)}
		}
	}
	if len(entries) < len(c.NameServers) {
		return []Result{r.with(Warning, "Java clients ignore the name servers before the last "+scheme, advice)}
	}
	return nil
}

// Network connects like the Java client: only to the first address of a host name, preferring IPv4.
type Network struct {
	sysio.Network
	chosen sync.Map // the netip.Addr for each HOST:PORT that has several
}

// Dial implements [sysio.Network].
func (n *Network) Dial(ctx context.Context, addr string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(addr)
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return n.Network.Dial(ctx, addr)
	}
	ips, err := n.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	firstIPv4 := slices.IndexFunc(ips, func(ip netip.Addr) bool { return ip.Unmap().Is4() })
	ip := ips[max(firstIPv4, 0)].Unmap()
	if len(ips) > 1 && host != "localhost" {
		n.chosen.Store(addr, ip)
	}
	return n.Network.Dial(ctx, net.JoinHostPort(ip.String(), port))
}

// explainChoice returns a line of advice if Dial has ignored some addresses of a host, and otherwise "".
func (n *Network) explainChoice(addr string) string {
	ip, hasOthers := n.chosen.Load(addr)
	if !hasOthers {
		return ""
	}
	return fmt.Sprintf("The name has several addresses, but Java clients try only the first, %s. "+
		"Make that one work, or remove it from DNS.\n", ip)
}
