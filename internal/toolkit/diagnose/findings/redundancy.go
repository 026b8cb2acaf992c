package findings

import (
	"fmt"
	"slices"
	"time"

	"namesrv/internal/util/shell"
)

// deadMembers finds the dead slaves and DLedger members of groups that still have a master.
func deadMembers(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		if !g.hasMaster() { // groupsWithoutMaster names them
			continue
		}
		for _, d := range g.Dead() {
			if d.ControllerID != 0 && in.loneMasterOf(&g.Group) != nil { // loneMasters has advice for the controller
				continue
			}
			found = append(found, Finding{
				Title: shell.ReplaceHidden(fmt.Sprintf("Broker %s has lost its member at %s", g.Name, d.Addr)),
				Since: time.UnixMilli(d.Departure.Millis),
				Affects: fmt.Sprintf("The group has %s left, so fewer copies of new messages are stored. "+
					"Sends fail if they require more copies. Its last ID was %d. Cause: %s.",
					withNoun(len(g.Brokers), "broker", "brokers"), d.ID, d.Departure.Why),
				About: about(kindBroker, g.Name), detail: fmt.Sprintf("%q %q", g.Name, d.Addr),
				Fix: byHand("start the broker at %s again; if it is running, check that it can reach the name servers",
					d.Addr) + "\n" +
					byHand("only if it will never return, dismiss this finding: %s", evictCommand(g.Name, d.Addr)),
			})
		}
	}
	return found
}

// masterlessRules are the rules that report a group without a master.
var masterlessRules = []string{"no-master", "election-waits", NoInSyncReplica}

// Masterless returns the longest time for which a broker group has had no master, according to the findings of s.
func (in *Input) Masterless(found []Finding) (longest time.Duration) {
	for _, f := range found {
		if slices.Contains(masterlessRules, f.Rule) {
			longest = max(longest, in.Now.Sub(f.Since))
		}
	}
	return longest
}

// Unrouted returns the time since the earliest death of a group that may still leave a topic without a route.
func (in *Input) Unrouted() (longest time.Duration) {
	for _, d := range in.Died {
		if len(d.Unrouted) > 0 || d.IsListDropped {
			longest = max(longest, in.Now.Sub(d.Time))
		}
	}
	return longest
}
