package views

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Default is the name of the listeners that the operator has not named. As the name of a view, it stands for the
// registered addresses.
const Default = "default"

// From is the key of the entry that lists the networks of a view's clients, separated by commas.
const From = "from"

// MaxBytes is the limit for the names, keys and values of all entries together.
const MaxBytes = 256 << 10

// Entry is one line of a view. As a change, an entry without a value removes its key, and one without a key removes
// its view.
type Entry struct {
	View  string
	Key   string // a registered address, a pattern of such addresses, or From
	Value string
}

// Set contains the entries of all views. nil is the empty set.
type Set struct {
	entries  map[string]map[string]string // values by view and key
	patterns map[string][]pattern         // by view, the most specific one first
	networks []network                    // the smallest one first
}

type network struct {
	netip.Prefix
	view string
}

// With returns the set after some changes. It accepts any entry, because log entries must always be applied. Entries
// that make no sense have no effect on clients.
func (s *Set) With(changes []Entry) *Set {
	entries := make(map[string]map[string]string)
	for _, e := range slices.Concat(s.Entries(), changes) {
		switch {
		case e.Key == "":
			delete(entries, e.View)
		case e.Value == "":
			if delete(entries[e.View], e.Key); len(entries[e.View]) == 0 {
				delete(entries, e.View)
			}
		case entries[e.View] == nil:
			entries[e.View] = map[string]string{e.Key: e.Value}
		default:
			entries[e.View][e.Key] = e.Value
		}
	}
	if len(entries) == 0 {
		return nil
	}
	return indexed(entries)
}

func indexed(entries map[string]map[string]string) *Set {
	s := &Set{entries: entries, patterns: make(map[string][]pattern)}
	for _, e := range s.Entries() {
		if strings.Contains(e.Key, "*") {
			s.patterns[e.View] = append(s.patterns[e.View], newPattern(e.Key, e.Value))
		}
		if e.Key != From {
			continue
		}
		for text := range strings.SplitSeq(e.Value, ",") {
			if prefix, err := netip.ParsePrefix(text); err == nil {
				s.networks = append(s.networks, network{prefix, e.View})
			}
		}
	}
	for _, list := range s.patterns {
		slices.SortStableFunc(list, func(a, b pattern) int { return cmp.Compare(b.fixed(), a.fixed()) })
	}
	slices.SortStableFunc(s.networks, func(a, b network) int { return cmp.Compare(b.Bits(), a.Bits()) })
	return s
}

// Names returns the names of the views that have entries, sorted.
func (s *Set) Names() []string {
	if s == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(s.entries))
}

// Entries returns all entries, sorted by view and key.
func (s *Set) Entries() (all []Entry) {
	for _, view := range s.Names() {
		for _, key := range slices.Sorted(maps.Keys(s.entries[view])) {
			all = append(all, Entry{view, key, s.entries[view][key]})
		}
	}
	return all
}

// Has reports whether a view has entries.
func (s *Set) Has(view string) bool { return s != nil && s.entries[view] != nil }

// Value returns the value of an entry, or "".
func (s *Set) Value(view, key string) string {
	if s == nil {
		return ""
	}
	return s.entries[view][key]
}

// Equal reports whether two sets have the same entries.
func (s *Set) Equal(other *Set) bool { return slices.Equal(s.Entries(), other.Entries()) }

// Bytes returns the size that [MaxBytes] limits.
func (s *Set) Bytes() (n int) {
	for _, e := range s.Entries() {
		n += len(e.View) + len(e.Key) + len(e.Value)
	}
	return n
}

// Select returns the view of a client, or "" if it gets the registered addresses. A named listener selects the view
// with its name. At the default listener, the smallest network that contains the client decides.
func (s *Set) Select(listener string, client netip.Addr) string {
	if listener != Default {
		return listener
	}
	if s != nil {
		for _, n := range s.networks {
			if n.Contains(client) {
				return n.view
			}
		}
	}
	return ""
}

// Source says where an address in a view comes from.
type Source string

// The sources, in the order in which [Set.Address] tries them.
const (
	FromEntry        Source = "entry"
	FromPattern      Source = "pattern"
	FromDeclaration  Source = "declared"
	FromRegistration Source = "registered" // the view has no address for the broker
)

// Address returns the address of a broker in a view.
func (s *Set) Address(view, registered string, declared Declarations) (string, Source) {
	if s != nil {
		if addr := s.entries[view][registered]; addr != "" && registered != From {
			return addr, FromEntry
		}
		for _, p := range s.patterns[view] {
			if addr, ok := p.apply(registered); ok {
				return addr, FromPattern
			}
		}
	}
	if addr := declared.In(view); addr != "" && CheckAddress(addr) == nil {
		return addr, FromDeclaration
	}
	return registered, FromRegistration
}
