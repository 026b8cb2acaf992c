package findings

import (
	"fmt"
	"slices"
	"time"

	"namesrv/remoting/protocol"
)

// DeadMember is a broker that has died while its group lives on, and that has not been replaced or dismissed.
type DeadMember struct {
	Address string
	ID      int64 // its last broker ID
	Time    time.Time
	Why     string
}

// deadMembers finds the dead slaves and DLedger members of groups that still have a master.
func deadMembers(s *Input) (found []Finding) {
	for _, g := range s.Groups {
		if g.awaitsMaster() { // groupsWithoutMaster names them
			continue
		}
		for _, d := range g.Dead {
			if s.isMissedByLoneMaster(g.Name, d.Address) {
				continue
			}
			found = append(found, Finding{
				Title: replaceHidden(fmt.Sprintf("Broker %s has lost its member at %s", g.Name, d.Address)),
				Since: d.Time,
				Affects: fmt.Sprintf("The group has %s left, so fewer copies of new messages are stored. "+
					"Sends fail if they require more copies. Its last ID was %d. Cause: %s.",
					withNoun(len(g.Brokers), "broker", "brokers"), d.ID, d.Why),
				About: about(kindBroker, g.Name), detail: fmt.Sprintf("%q %q", g.Name, d.Address),
				Fix: byHand("start the broker at %s again; if it is running, check that it can reach the name servers",
					d.Address) + "\n" +
					byHand("only if it will never return, dismiss this finding: %s", evictCommand(g.Name, d.Address)),
			})
		}
	}
	return found
}

// isMissedByLoneMaster reports whether loneMasters names an address, with advice that is specific to the controller.
func (s *Input) isMissedByLoneMaster(group, address string) bool {
	hasAddress := func(m protocol.GroupMember) bool { return m.Addr == address }
	return slices.ContainsFunc(s.Lone, func(g LoneMaster) bool {
		return g.Name == group && slices.ContainsFunc(g.Others, hasAddress)
	})
}

// awaitsMaster reports whether a group has no master. A DLedger member without a role is normally about to take part in
// an election, but that may never happen while other members are away.
func (g *Group) awaitsMaster() bool {
	isMaster := func(b Broker) bool { return b.ID == 0 }
	lacksMembers := len(g.Dead) > 0 || g.HasStopped
	isElectionStuck := lacksMembers && !slices.ContainsFunc(g.Brokers, isMaster)
	return !g.hasMaster() || isElectionStuck
}

// isInMaintenance reports whether the group was drained, and has lost brokers only through graceful shutdowns.
func (g *Group) isInMaintenance() bool { return g.Drained && g.HasStopped && len(g.Dead) == 0 }

func (g *Group) deadAddresses() (addresses []string) {
	for _, d := range g.Dead {
		addresses = append(addresses, d.Address)
	}
	return addresses
}

// masterlessRules are the rules that report a group without a master.
var masterlessRules = []string{"no-master", "election-waits", "no-in-sync-replica"}

// Masterless returns the longest time for which a broker group has had no master, according to the findings of s.
func (s *Input) Masterless(found []Finding) (longest time.Duration) {
	for _, f := range found {
		if slices.Contains(masterlessRules, f.Rule) {
			longest = max(longest, s.Now.Sub(f.Since))
		}
	}
	return longest
}

// Unrouted returns the time since the earliest death of a group that may still leave a topic without a route.
func (s *Input) Unrouted() (longest time.Duration) {
	for _, d := range s.Died {
		if len(d.Unrouted) > 0 || d.IsListDropped {
			longest = max(longest, s.Now.Sub(d.Time))
		}
	}
	return longest
}
