package findings

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/internal/peerreport"
	"namesrv/internal/util/shell"
)

func refusedIDs(in *Input) []Finding {
	return repeatedRefusals(in, true, "Broker %s at %s keeps being refused ID %d",
		"It is not in the routes, because the ID belongs to a broker that was elected.",
		"if it was started by mistake, stop it; if it should be a member, set enableControllerMode=true")
}

func slavesWithoutMaster(in *Input) []Finding {
	return repeatedRefusals(in, false, "The slave of %s at %s (ID %d) is told no master, although one is routed",
		"It does not replicate messages, because the routed master is not the elected one.",
		"start the elected master, which namesrv controller list shows")
}

func repeatedRefusals(in *Input, isRefused bool, title, affects, fix string) (found []Finding) {
	var all []peerreport.RepeatedRefusal
	for _, p := range in.respondingPeers() {
		all = append(all, p.RepeatedRefusals...)
	}
	slices.SortFunc(all, func(a, b peerreport.RepeatedRefusal) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for _, b := range slices.Compact(all) {
		if b.IsRefused == isRefused {
			found = append(found, Finding{
				Title: shell.ReplaceHidden(fmt.Sprintf(title, b.Broker, b.Addr, b.ID)), Affects: affects,
				About: about(kindBroker, b.Broker), detail: fmt.Sprint(b),
				Fix: byHand("%s", fix) + "\n" + in.leavingSteps(b),
			})
		}
	}
	return found
}

// leavingSteps finishes a group's move away from this controller. Cleaning leaves the routes alone, so a dead broker
// keeps its ID against one with an older epoch until it is removed.
func (in *Input) leavingSteps(b peerreport.RepeatedRefusal) string {
	steps := byHand("only if the group has left this controller, and no member uses it any more: %s",
		cleanCommand(b.Broker, nil))
	group := in.group(b.Broker)
	if group == nil || !b.IsRefused {
		return steps
	}
	for _, holder := range group.Brokers {
		if holder.ID == b.ID && holder.Address != b.Addr {
			steps += "\n" + byHand("then, only if the broker that holds the ID is dead: %s", evictCommand(b.Broker, holder.Address))
		}
	}
	return steps
}
