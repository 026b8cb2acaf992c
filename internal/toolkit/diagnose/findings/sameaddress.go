package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"namesrv/internal/util/shell"
)

// sameAddresses finds addresses under which several brokers are registered.
func sameAddresses(in *Input) (found []Finding) {
	type registration struct {
		group string
		index uint64
	}
	byAddress := make(map[string][]registration)
	for _, g := range in.Groups {
		for _, b := range g.Brokers {
			byAddress[b.Address] = append(byAddress[b.Address], registration{g.Name, b.Registered})
		}
	}
	maps.DeleteFunc(byAddress, func(_ string, all []registration) bool { return len(all) < 2 })
	shared := slices.Sorted(maps.Keys(byAddress))
	for _, address := range shared[:min(len(shared), maxKept)] { // cut first, because a finding takes kilobytes
		all := byAddress[address]
		slices.SortFunc(all, func(a, b registration) int {
			return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.group, b.group))
		})
		old, last := all[0].group, all[len(all)-1].group
		found = append(found, Finding{
			Title:   fmt.Sprintf("Brokers %s and %s have the same address, %s", old, last, address),
			Affects: "Messages for one of them go to the other.",
			About:   about(kindBroker, old, last),
			detail:  address,
			// Anyone can register the address of a broker under another name. Therefore nobody should run one of these
			// shell commands before looking up the right name, and both are part of a shell comment.
			Fix: byHand("look up brokerName in the configuration of the broker at %s, then evict the name it does not use:", address) +
				"\n" + byHand("%s", shell.Command("namesrv broker evict --broker "+shell.Word(old), address)) +
				"\n" + byHand("%s", shell.Command("namesrv broker evict --broker "+shell.Word(last), address)),
		})
	}
	slices.SortFunc(found, func(a, b Finding) int { return cmp.Compare(a.Title, b.Title) })
	return found
}
