package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

// Views returns the entries of the address views.
func (s *State) Views() *views.Set { return s.views }

// ViewNames returns the sorted names of all views that have an entry, or in which a broker has declared its address.
func (s *State) ViewNames() []string {
	names := s.views.Names()
	for l := range s.registered.All() {
		for name := range l.Declared.All() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// AddressIn returns the address of a broker for the clients of a view. The view "" has the registered addresses.
func (s *State) AddressIn(view string, l *RegisteredBroker) string {
	if view == "" {
		return l.Addr
	}
	addr, _ := s.views.Address(view, l.Addr, l.Declared)
	return addr
}

// AddressesInViews returns the address of a broker in each of the named views that has one for it.
func (s *State) AddressesInViews(l *RegisteredBroker, names []string) map[string]string {
	addrs := make(map[string]string)
	for _, name := range names {
		if addr, source := s.views.Address(name, l.Addr, l.Declared); source != views.FromRegistration {
			addrs[name] = addr
		}
	}
	return addrs
}

// AddrsIn returns the members of a broker group for the clients of a view.
func (s *State) AddrsIn(view string, g *BrokerGroup) (addrs []protocol.BrokerAddr) {
	if view == "" {
		return g.Addrs
	}
	for l := range s.RegisteredBrokersOf(g) {
		addrs = append(addrs, protocol.BrokerAddr{ID: l.ID, Addr: s.AddressIn(view, l)})
	}
	return addrs
}

// ChangeViews returns the command that changes entries of the views, see [views.Entry]. With replace, it first
// removes all entries.
func ChangeViews(changes []views.Entry, replace bool) Proposal {
	m := &fsmpb.ChangeViews{Entries: storeViews(changes), Replace: replace}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_ChangeViews{ChangeViews: m}})
}

func storeViews(entries []views.Entry) (stored []*fsmpb.ViewEntry) {
	for _, e := range entries {
		stored = append(stored, &fsmpb.ViewEntry{View: e.View, Key: e.Key, Value: e.Value})
	}
	return stored
}

func loadViews(stored []*fsmpb.ViewEntry) (entries []views.Entry) {
	for _, e := range stored {
		entries = append(entries, views.Entry{View: e.View, Key: e.Key, Value: e.Value})
	}
	return entries
}

type changeViewsCommand struct{ *fsmpb.ChangeViews }

func (c changeViewsCommand) apply(s *State, _ uint64) (*State, Result) {
	next := s.views
	if c.Replace {
		next = nil
	}
	next = next.With(loadViews(c.Entries))
	if size := next.Bytes(); size > views.MaxBytes {
		return s, Result{Code: protocol.SystemError, Remark: fmt.Sprintf("the views would have %d bytes and may have %d: use patterns", size, views.MaxBytes)}
	}
	if next.Equal(s.views) {
		return s, Result{Code: protocol.Success}
	}
	d := s.edit()
	d.next.views = next
	return d.commit(), Result{Code: protocol.Success, Changed: true}
}

// events returns one event that names the first changed entry.
func (changeViewsCommand) events(done effect) []*history.Event {
	before, after := done.before.views, done.after.views
	var changed []views.Entry
	for _, e := range before.With(after.Entries()).Entries() {
		if before.Value(e.View, e.Key) != after.Value(e.View, e.Key) {
			changed = append(changed, e)
		}
	}
	if changed == nil {
		return nil
	}
	first := changed[0]
	valueIn := func(s *views.Set) string { return short(cmp.Or(s.Value(first.View, first.Key), "none")) }
	e := &history.Event{Kind: history.Setting, Title: "the view " + short(first.View) + " was changed", Why: "an operator changed it",
		Detail: short(first.Key) + ": " + valueIn(before) + " → " + valueIn(after)}
	if len(changed) > 1 {
		e.Detail += fmt.Sprintf(", and %d more", len(changed)-1)
	}
	if changed[len(changed)-1].View != first.View {
		e.Title = "several views were changed"
	}
	return []*history.Event{e}
}
