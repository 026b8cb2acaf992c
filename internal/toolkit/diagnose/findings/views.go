package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/peerreport"
	"namesrv/internal/util/shell"
)

// View is an address view.
type View struct {
	Name        string
	HasNetworks bool // clients can get it without a listener of its name
}

// listenersOf returns the IDs of the peers that have the listener of a view, and those of the voters that lack it.
func (in *Input) listenersOf(v View) (have, lack []string) {
	for _, p := range in.respondingPeers() {
		if slices.Contains(p.Listeners, v.Name) {
			have = append(have, p.ID)
		} else if !p.Learner {
			lack = append(lack, p.ID)
		}
	}
	return have, lack
}

// servedViews returns the names of the views that a client can get. Nobody should be asked to complete a mistyped view.
func (in *Input) servedViews() (names []string) {
	for _, v := range in.Views {
		if have, _ := in.listenersOf(v); v.HasNetworks || len(have) > 0 {
			names = append(names, v.Name)
		}
	}
	return names
}

// viewsWithoutListeners finds views that no client can get, and those whose listener only some of the voters have.
func viewsWithoutListeners(in *Input) (found []Finding) {
	voters := len(slices.DeleteFunc(in.respondingPeers(), func(p *Peer) bool { return p.Learner }))
	for _, v := range in.Views {
		have, lack := in.listenersOf(v)
		f := Finding{About: about(kindPeer, lack...), detail: "view " + v.Name, Fix: byHand("start %s with --listen %s=HOST:PORT", joinNames(lack), v.Name)}
		switch {
		case len(lack) == 0:
			continue
		case len(lack) < voters:
			f.Title = fmt.Sprintf("The listener %s is missing on %s", v.Name, joinNames(lack))
			f.Affects = "Clients can get this view's addresses only from peers that have the listener."
		case len(have) == 0 && !v.HasNetworks && len(in.respondingPeers()) == len(in.Peers):
			f.Title = fmt.Sprintf("No client uses the view %s, because no peer has a listener with this name", v.Name)
			f.Affects = "The view's broker addresses are never returned to clients."
			f.Fix += "\n" + byHand("or, if the name is mistyped, %s", in.viewRemedy(v))
		default:
			continue
		}
		f.Title = shell.ReplaceHidden(f.Title)
		found = append(found, f)
	}
	return found
}

// viewRemedy says how to get rid of a view.
func (in *Input) viewRemedy(v View) string {
	for _, g := range in.Groups {
		if slices.ContainsFunc(g.Brokers, func(b Broker) bool { _, declares := b.Declared[v.Name]; return declares }) {
			return "correct the ROCKETMQ_ZONE environment variable of " + g.Name
		}
	}
	return "run: " + shell.Command("namesrv view remove", v.Name)
}

// brokersOutsideViews finds brokers that have no address in a view.
func brokersOutsideViews(in *Input) (found []Finding) {
	for _, view := range in.servedViews() {
		f := Finding{detail: "view " + view, Affects: "Clients of the view get the broker's registered address " +
			"instead. If they cannot reach it, they report \"connect to … failed\"."}
		for _, g := range in.Groups {
			for _, b := range g.Brokers {
				if b.InViews[view] == "" {
					f.add(api.Object{Kind: kindBroker, Name: g.Name}, func() string { return addressFix(view, g.Name, b) })
				}
			}
		}
		if names := f.names(kindBroker); len(names) > 0 {
			f.Title = shell.ReplaceHidden(fmt.Sprintf("The view %s has no address for %s", view, joinNames(names)))
			found = append(found, f)
		}
	}
	return found
}

func addressFix(view, name string, b Broker) string {
	if text, isDeclared := b.Declared[view]; isDeclared {
		return byHand("%s declares the invalid address %q: set %s=HOST:PORT in its ROCKETMQ_ZONE variable, "+
			"and restart it", name, text, view)
	}
	return byHand("set the address at which the view's clients can reach %s: %s HOST:PORT",
		name, shell.Command("namesrv view set", view, b.Address))
}

// sameAddressesInViews finds brokers with different registered addresses that share their address in a view. Those with
// the same registered address are left to sameAddresses.
func sameAddressesInViews(in *Input) (found []Finding) {
	type member struct{ name, registered string }
	for _, view := range in.servedViews() {
		users := make(map[string][]member)
		for _, g := range in.Groups {
			for _, b := range g.Brokers {
				addr := b.InViews[view]
				if addr != "" && !slices.ContainsFunc(users[addr], func(m member) bool { return m.registered == b.Address }) {
					users[addr] = append(users[addr], member{g.Name, b.Address})
				}
			}
		}
		for _, addr := range slices.Sorted(maps.Keys(users)) {
			if len(users[addr]) == 1 {
				continue
			}
			var names, described []string
			for _, m := range users[addr] {
				names, described = append(names, m.name), append(described, m.name+" at "+m.registered)
			}
			found = append(found, Finding{
				Title:   shell.ReplaceHidden(fmt.Sprintf("%s have the same address %s in the view %s", joinNames(described), addr, view)),
				Affects: "Clients of the view reach only one of these brokers, which also gets the messages meant for the others.",
				About:   about(kindBroker, slices.Compact(names)...),
				detail:  view + " " + addr,
				Fix:     byHand("forward a separate port to each broker, and run: %s HOST:PORT", shell.Command("namesrv view set", view, users[addr][1].registered)),
			})
		}
	}
	return found
}

// brokersUsingViews finds brokers that get the addresses of a view when they ask for routes.
func brokersUsingViews(in *Input) (found []Finding) {
	var all []peerreport.BrokerInView
	for _, p := range in.respondingPeers() {
		all = append(all, p.InViews...)
	}
	slices.SortStableFunc(all, func(a, b peerreport.BrokerInView) int { return strings.Compare(a.Broker, b.Broker) })
	for _, view := range in.servedViews() {
		f := Finding{detail: "view " + view, Affects: "These brokers receive client-facing addresses for the other " +
			"brokers. If they cannot reach those addresses, forwarding messages between brokers fails."}
		for _, b := range all {
			broker := api.Object{Kind: kindBroker, Name: b.Broker}
			if b.View == view && in.group(b.Broker).hasBroker(b.Address) && !slices.Contains(f.About, broker) {
				f.add(broker, func() string { return brokerInViewFix(b) })
			}
		}
		if names := f.names(kindBroker); len(names) > 0 {
			f.Title = shell.ReplaceHidden(fmt.Sprintf("The view %s, which is meant for clients, is used by %s", view, joinNames(names)))
			found = append(found, f)
		}
	}
	return found
}

func brokerInViewFix(b peerreport.BrokerInView) string {
	if b.ByNetwork {
		return byHand("set the view's networks to a list that excludes broker %s: %s NETWORKS", b.Broker,
			shell.Command("namesrv view set", b.View, "from"))
	}
	return byHand("point the namesrvAddr of %s at the default listener's port, and restart the broker", b.Broker)
}

func (g *Group) hasBroker(address string) bool {
	return g != nil && slices.ContainsFunc(g.Brokers, func(b Broker) bool { return b.Address == address })
}
