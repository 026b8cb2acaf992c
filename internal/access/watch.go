package access

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"namesrv/admin/api"
)

// subject identifies a Sighting.
type subject struct {
	api.Caller
	role            api.AccessRole
	broker, address string
}

func subjectOf(s api.Sighting) subject { return subject{s.Caller, s.Role, s.Broker, s.Address} }

// Limits of the memory of a guard. Refused callers have a table of their own, so that they displace no brokers.
const (
	maxPassed  = 10_000
	maxRefused = 1000
	maxClients = 100_000 // addresses; further ones are not remembered
)

// watch is the memory of a guard. It begins with the start of the peer.
type watch struct {
	since time.Time

	mu        sync.Mutex
	passed    map[subject]*api.AccessRefusal // only the Sighting is set
	refused   map[subject]*api.AccessRefusal
	clients   map[netip.Addr]int // number of connections of plain clients so far, by their address
	listeners map[string]int     // the same by listener
}

func newWatch(now time.Time) *watch {
	return &watch{since: now, passed: make(map[subject]*api.AccessRefusal), refused: make(map[subject]*api.AccessRefusal),
		clients: make(map[netip.Addr]int), listeners: make(map[string]int)}
}

// Values of Visit.kind.
const (
	unknownKind = iota
	plainClient // has asked for a route, and for nothing that needs more than the role Read
	privileged
)

// noteClient counts a connection as that of a plain client, until it sends a request of a broker or an administrator.
func (w *watch) noteClient(v *Visit) {
	if v.kind.Load() != unknownKind {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if v.kind.CompareAndSwap(unknownKind, plainClient) {
		w.listeners[v.Listener]++
		if len(w.clients) < maxClients || w.clients[v.From] > 0 {
			w.clients[v.From]++
		}
	}
}

func (w *watch) notePassed(v *Visit, s api.Sighting, now time.Time) {
	if s.Role != api.RoleBroker && s.Role != api.RoleAdmin { // other requests do not show what the caller is
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if v.kind.Swap(privileged) == plainClient {
		w.listeners[v.Listener]--
		if w.clients[v.From]--; w.clients[v.From] <= 0 {
			delete(w.clients, v.From)
		}
	}
	note(w.passed, maxPassed, api.AccessRefusal{Sighting: s}, now)
}

func (w *watch) noteRefused(r api.AccessRefusal, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	note(w.refused, maxRefused, r, now)
}

// note counts a request in a table. A full table first loses the half that was seen longest ago.
func note(table map[subject]*api.AccessRefusal, limit int, r api.AccessRefusal, now time.Time) {
	r.Requests, r.First, r.Last = 1, now, now
	if known := table[subjectOf(r.Sighting)]; known != nil {
		r.Requests, r.First = known.Requests+1, known.First
		*known = r
		return
	}
	if len(table) >= limit {
		for _, old := range newestFirst(table)[limit/2:] {
			delete(table, subjectOf(old.Sighting))
		}
	}
	kept := r
	table[subjectOf(r.Sighting)] = &kept
}

func newestFirst(table map[subject]*api.AccessRefusal) []*api.AccessRefusal {
	return slices.SortedFunc(maps.Values(table), func(a, b *api.AccessRefusal) int { return b.Last.Compare(a.Last) })
}

// Report returns what the guard has seen. The caller adds the fields about the peer and its listeners.
func (g *Guard) Report() api.AccessPeer {
	w := g.seen
	p := api.AccessPeer{Answered: true, WatchedSeconds: int64(time.Since(w.since).Seconds()),
		Keys: g.cfg.Keys().Names(), Refused: g.Refusals()}
	networks := g.cfg.ContainerNetworks()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range newestFirst(w.passed) {
		r.Locate(networks)
		p.Seen = append(p.Seen, api.AccessAdmitted{Sighting: r.Sighting, Clients: w.clients[r.From] > 0})
	}
	for _, name := range slices.Sorted(maps.Keys(w.listeners)) {
		if w.listeners[name] > 0 {
			p.ClientListeners = append(p.ClientListeners, name)
		}
	}
	return p
}

// Refusals returns the callers that the guard has refused or reported, the latest first. It leaves out those that the
// present policy lets in, and those that have come back with a key or a certificate.
func (g *Guard) Refusals() []api.AccessRefusal {
	all := g.currentRefusals()
	if len(all) > 0 {
		networks := g.cfg.ContainerNetworks()
		for i := range all {
			all[i].Locate(networks)
		}
	}
	return all
}

func (g *Guard) currentRefusals() (all []api.AccessRefusal) {
	w, policy := g.seen, g.Policy()
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.refused) == 0 {
		return nil
	}
	proven := make(proofs)
	for _, r := range w.passed {
		if policy.Allows(r.Caller, r.Role, r.Broker) {
			proven.add(r.Sighting)
		}
	}
	for _, r := range newestFirst(w.refused) {
		if r.Outside || !policy.Allows(r.Caller, r.Role, r.Broker) && !proven.outdate(r.Sighting) {
			all = append(all, *r)
		}
	}
	return all
}

// proofs contains the time at which a program has last shown a key or certificate that it had not shown before. A
// program is known by its source address, role and broker name.
type proofs map[subject]time.Time

func programOf(s api.Sighting) subject {
	return subject{From: s.From, role: likelyRole(s.Role), broker: s.Broker}
}

func (p proofs) add(s api.Sighting) {
	if s.Key == "" && s.Certificate == "" {
		return
	}
	nameless := s
	nameless.Broker = ""
	for _, program := range []subject{programOf(s), programOf(nameless)} {
		if s.First.After(p[program]) {
			p[program] = s.First
		}
	}
}

// outdate reports whether a caller without key and certificate has since been restarted with one.
func (p proofs) outdate(s api.Sighting) bool {
	return s.Key == "" && s.Certificate == "" && p[programOf(s)].After(s.Last)
}

// Brokers returns how each broker has last registered at this peer, if it did so after a given time.
func (g *Guard) Brokers(since time.Time) (latest []api.Sighting) {
	g.seen.mu.Lock()
	defer g.seen.mu.Unlock()
	listed := make(map[api.AccessBroker]bool)
	for _, r := range newestFirst(g.seen.passed) {
		b := api.AccessBroker{Name: r.Broker, Address: r.Address}
		if r.Address != "" && r.Last.After(since) && !listed[b] {
			listed[b], latest = true, append(latest, r.Sighting)
		}
	}
	return latest
}
