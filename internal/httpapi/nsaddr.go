package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/fsm/views"
	"namesrv/internal/util/fanout"
)

// resolveLimit is the time limit for resolving all host names in the list of name server addresses.
const resolveLimit = 2 * time.Second

// addressServer tells clients and brokers the addresses of the name servers.
type addressServer struct {
	peer   *Peer
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	log    hclog.Logger

	caughtUp   atomic.Bool // this peer has been ready at least once since its start
	unresolved sync.Map    // addresses whose failed lookup has been logged
}

// ServeHTTP answers with the addresses of all voters for clients and brokers, separated by semicolons. Clients and brokers
// can ask for this list instead of having a fixed list of name servers in their configuration (settings
// rmqAddressServerDomain and rocketmq.namesrv.domain). The response has no line break at the end, because some clients
// would not remove it. It contains IP addresses, since the Go client does not resolve host names. Members whose host
// name cannot be resolved are left out.
func (a *addressServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	servesLastKnownState := a.peer.Node.IsIsolated() && a.peer.Node.HasLastKnownState()
	if !a.mayRespond(servesLastKnownState, a.peer.notReady) {
		plain(w, http.StatusServiceUnavailable, "this peer has not caught up since it started: try another peer")
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), resolveLimit)
	defer cancel()
	addresses := a.addressesIn(ctx, a.viewOf(r))
	if len(addresses) == 0 {
		plain(w, http.StatusServiceUnavailable, "this peer has no resolvable client address for any member")
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write([]byte(strings.Join(addresses, ";")))
}

// viewOf returns the address view of a request for the list: the one that its path names, or that of its network.
func (a *addressServer) viewOf(r *http.Request) string {
	known := a.peer.Tables.State().Views()
	if name := r.PathValue("group"); known.Has(name) || a.hasPort(name) || a.listenersOf(name) != nil {
		return name
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is in no network
	return known.Select(views.Default, from.Addr().Unmap().WithZone(""))
}

// listenersOf returns the addresses of the peers at the listener of a view, or nil if none has it.
func (a *addressServer) listenersOf(view string) []string {
	if view == views.Default {
		return nil
	}
	return listenerAddresses(view, a.peer.listedMembers())
}

// hasPort reports whether this peer listens for the clients of a view.
func (a *addressServer) hasPort(view string) bool {
	return a.peer.Config.NamedListeners[view].Port != 0
}

// listenerAddresses returns the advertised host and the listener's port of each member that has a listener.
func listenerAddresses(name string, members []api.Member) (addresses []string) {
	for _, m := range members {
		port := m.Listener(name).Port
		if host, _, err := net.SplitHostPort(m.Client); err == nil && port != 0 {
			addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return addresses
}

// listedMembers returns the members for the list of name servers: the voters, or only this peer if it is a replica.
// Clients choose any address of the list, so a voter or another replica in it would send them to another region.
func (p *Peer) listedMembers() (listed []api.Member) {
	if p.Node.SeemsRemoved() {
		return nil // the stored members are obsolete
	}
	for _, m := range p.Node.KnownMembers() {
		if m.Replica && m.Member == p.Node.MemberID() && m.Client != "" {
			return []api.Member{m}
		}
		if m.Voter && m.Client != "" { // the client address of a new voter can still be unknown
			listed = append(listed, m)
		}
	}
	return listed
}

// addressesIn returns the addresses of the peers for the clients of a view: those of its listener, or the default ones if
// no peer has it. If entries of the view map some of these addresses, clients cannot reach the others. Host names from
// entries are not resolved, because they may mean something else here than for the client.
func (a *addressServer) addressesIn(ctx context.Context, view string) []string {
	inner := a.listenersOf(view)
	if inner == nil && !a.hasPort(view) {
		for _, m := range a.peer.listedMembers() {
			inner = append(inner, m.Client)
		}
	}
	var mapped []string
	known := a.peer.Tables.State().Views()
	for _, address := range inner {
		outer, source := known.Address(view, address, "")
		if source != views.FromRegistration && !slices.Contains(mapped, outer) {
			mapped = append(mapped, outer)
		}
	}
	if mapped != nil {
		return mapped
	}
	return a.resolveAll(ctx, inner)
}

// mayRespond is false until the peer has been ready once, unless there is no leader from which it could get a newer
// list. A peer that has just started can have an old list of members, and clients use a response for minutes.
func (a *addressServer) mayRespond(servesLastKnownState bool, notReady func() []string) bool {
	if servesLastKnownState {
		return true
	}
	if !a.caughtUp.Load() && len(notReady()) == 0 {
		a.caughtUp.Store(true)
	}
	return a.caughtUp.Load()
}

// resolveAll replaces the host names in a list of addresses by IP addresses. It keeps the order and removes duplicates.
func (a *addressServer) resolveAll(ctx context.Context, addresses []string) []string {
	found := fanout.Map(addresses, func(address string) string { return a.resolve(ctx, address) })
	var out []string
	for _, address := range found {
		if address != "" && !slices.Contains(out, address) {
			out = append(out, address)
		}
	}
	return out
}

// resolve replaces the host name in an address by an IP address. It returns "" if the host name cannot be resolved.
func (a *addressServer) resolve(ctx context.Context, address string) string {
	found, err := a.resolveAddress(ctx, address)
	if err != nil {
		// Log only the first error until the host name can be resolved again, because clients repeat their request every
		// few seconds.
		if _, logged := a.unresolved.LoadOrStore(address, true); !logged {
			a.log.Warn("failed to resolve a member's host name; omitting it from the address list for clients",
				"address", address, "error", err)
		}
		return ""
	}
	a.unresolved.Delete(address)
	return found.String()
}

// resolveAddress replaces the host name in a HOST:PORT address by an IP address. If the host name has several IP
// addresses, the function prefers those that are not loopback addresses, then IPv4, which all clients support, and then
// the smallest. Therefore the result is always the same. If it has only loopback addresses, see reachableIP.
func (a *addressServer) resolveAddress(ctx context.Context, address string) (netip.AddrPort, error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}
	ips, err := a.lookup(ctx, "ip", host)
	if err == nil && len(ips) == 0 {
		err = errors.New("no address")
	}
	if err != nil {
		return netip.AddrPort{}, err
	}
	for i, ip := range ips {
		ips[i] = ip.Unmap()
	}
	slices.SortFunc(ips, netip.Addr.Compare) // sorts IPv4 addresses before IPv6 addresses
	best := max(0, slices.IndexFunc(ips, func(ip netip.Addr) bool { return !ip.IsLoopback() }))
	return netip.AddrPortFrom(reachableIP(ctx, host, ips[best]), uint16(port)), nil
}

// reachableIP returns the IP address of a host for the caller of the HTTP request in ctx. Debian resolves a machine's
// own name to 127.0.1.1, which is useless elsewhere, so a remote caller gets the address that it has connected to.
func reachableIP(ctx context.Context, host string, resolved netip.Addr) netip.Addr {
	isExplicit := host == "localhost" || net.ParseIP(host) != nil
	isOwnName := resolved.IsLoopback() && !isExplicit
	local, isTCP := ctx.Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if isOwnName && isTCP && local.IP.IsGlobalUnicast() {
		return local.AddrPort().Addr().Unmap()
	}
	return resolved
}
