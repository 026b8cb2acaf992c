package findings

import (
	"fmt"
	"strconv"
	"strings"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
)

// stuckGroups finds brokers that never finish starting, because the in-sync brokers are down or their stores were
// deleted. Only an operator can know that such a store will not return.
func stuckGroups(in *Input) (found []Finding) {
	for _, g := range in.Roster {
		waiting := g.Waiting()
		if len(waiting) == 0 || in.hasElectionWait(g.Name) {
			continue
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("Broker %s cannot start, because no in-sync replica is running", g.Name),
			Affects: fmt.Sprintf("Clients cannot use it. The broker at %s is running, but cannot become master, "+
				"because only %s has all acknowledged messages. A broker whose store was deleted gets a new ID.",
				joinNames(addressesOf(waiting)), DescribeInSync(&g)),
			About:  about(kindBroker, g.Name),
			Fix:    in.electionFix(g.Name),
			Blocks: true,
		})
	}
	return found
}

// DescribeInSync names the in-sync members, as in "10.0.0.1:10911 (ID 1) or 10.0.0.2:10911 (ID 2)".
func DescribeInSync(g *fleet.Group) string {
	var names []string
	for _, m := range g.InSync() {
		names = append(names, fmt.Sprintf("%s (ID %d)", joinNames([]string{m.Addr}), m.ControllerID))
	}
	return strings.Join(names, " or ")
}

func cleanCommand(group string, ids []int64) string {
	args := []string{group}
	for _, id := range ids {
		args = append(args, strconv.FormatInt(id, 10))
	}
	return shell.Command("namesrv controller clean", args...)
}

func addressesOf(members []fleet.Member) (addresses []string) {
	for _, m := range members {
		addresses = append(addresses, m.Addr)
	}
	return addresses
}
