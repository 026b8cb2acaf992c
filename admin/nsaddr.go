package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/fsm/views"
	"namesrv/internal/fanout"
)

// resolveLimit is the time limit for resolving all host names in the list of name server addresses.
const resolveLimit = 2 * time.Second

// nsaddr answers with the addresses of all voters for clients and brokers, separated by semicolons. Clients and brokers
// can ask for this list instead of having a fixed list of name servers in their configuration (settings
// rmqAddressServerDomain and rocketmq.namesrv.domain). The answer has no line break at the end, because some clients
// would not remove it. It contains IP addresses, since the Go client does not resolve host names. Members whose host
// name cannot be resolved are left out.
//
// A peer that has just started can have an old list of members, and clients use an answer for minutes. Therefore this
// call returns an error until the peer has been ready once, unless there is no leader from which it could get a newer list.
func (h *handler) nsaddr(w http.ResponseWriter, r *http.Request) {
	if !h.Cluster.ServesLastKnownState() && !h.wasReady() {
		plain(w, http.StatusServiceUnavailable, "this peer has not caught up since it was started: ask another one")
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), resolveLimit)
	defer cancel()
	addresses := h.addressesIn(ctx, h.viewOf(r))
	if len(addresses) == 0 {
		plain(w, http.StatusServiceUnavailable, "no member's client address is known here and resolves")
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write([]byte(strings.Join(addresses, ";")))
}

// viewOf returns the address view of a request for the list: the one that its path names, or that of its network.
func (h *handler) viewOf(r *http.Request) string {
	known := h.Views.Known()
	if name := r.PathValue("group"); known.Has(name) || h.Views.Port(name) != 0 || h.listenersOf(name) != nil {
		return name
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address is in no network
	return known.Select(views.Default, from.Addr().Unmap().WithZone(""))
}

// listenersOf returns the addresses of the peers at the listener of a view, or nil if none has it.
func (h *handler) listenersOf(view string) []string {
	if view == views.Default {
		return nil
	}
	return h.Views.ListenerAddresses(view)
}

// addressesIn returns the addresses of the peers for the clients of a view: those of its listener, or the default ones if
// no peer has it. If entries of the view map some of these addresses, clients cannot reach the others. Host names from
// entries are not resolved, because they may mean something else here than for the client.
func (h *handler) addressesIn(ctx context.Context, view string) []string {
	inner := h.listenersOf(view)
	if inner == nil && h.Views.Port(view) == 0 {
		inner = h.Cluster.ClientAddresses()
	}
	var mapped []string
	for _, address := range inner {
		if outer, source := h.Views.Known().Address(view, address, ""); source != views.FromRegistration && !slices.Contains(mapped, outer) {
			mapped = append(mapped, outer)
		}
	}
	if mapped != nil {
		return mapped
	}
	return h.resolveAll(ctx, inner)
}

// wasReady reports whether this peer has been ready at least once since its start.
func (h *handler) wasReady() bool {
	if !h.caughtUp.Load() && len(h.Cluster.NotReady()) == 0 {
		h.caughtUp.Store(true)
	}
	return h.caughtUp.Load()
}

// resolveAll replaces the host names in a list of addresses by IP addresses. It keeps the order and removes duplicates.
func (h *handler) resolveAll(ctx context.Context, addresses []string) []string {
	found := fanout.Map(addresses, func(address string) string { return h.resolve(ctx, address) })
	var out []string
	for _, address := range found {
		if address != "" && !slices.Contains(out, address) {
			out = append(out, address)
		}
	}
	return out
}

// resolve replaces the host name in an address by an IP address. It returns "" if the host name cannot be resolved.
func (h *handler) resolve(ctx context.Context, address string) string {
	found, err := h.resolveAddress(ctx, address)
	if err != nil {
		// Log only the first error until the host name can be resolved again, because clients repeat their request every
		// few seconds.
		if _, logged := h.unresolved.LoadOrStore(address, true); !logged {
			h.Logger.Warn("the name of a member does not resolve: clients do not get its address", "address", address, "error", err)
		}
		return ""
	}
	h.unresolved.Delete(address)
	return found.String()
}

// resolveAddress replaces the host name in a HOST:PORT address by an IP address. If the host name has several IP
// addresses, the function prefers those that are not loopback addresses, then IPv4, which all clients support, and then
// the smallest. Therefore the result is always the same.
func (h *handler) resolveAddress(ctx context.Context, address string) (netip.AddrPort, error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	port, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return netip.AddrPort{}, err
	}
	ips, err := h.Resolve(ctx, "ip", host)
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
	return netip.AddrPortFrom(ips[best], uint16(port)), nil
}
