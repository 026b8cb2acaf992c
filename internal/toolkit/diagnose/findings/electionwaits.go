package findings

import (
	"fmt"
	"slices"

	"namesrv/internal/util/shell"
)

// ElectionWait is a controller group that gets no master until a broker is back.
type ElectionWait struct {
	IsInSyncDown bool // no in-sync broker runs, which other rules report

	Group   string
	Reason  string   // begins with "waiting for"
	Awaited []string // addresses
	Remedy  string   // loses nothing
	Command string   // ends the wait otherwise; already quoted for the shell, and "" if there is none
}

// electionWaits finds groups whose election would lose messages now. Only an operator can know that a broker will not return.
func electionWaits(in *Input) (found []Finding) {
	for _, w := range in.Waits {
		if w.IsInSyncDown {
			continue
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has no master, because its election is waiting for %s", w.Group, joinNames(w.Awaited)),
			Affects: fmt.Sprintf("Producers cannot send to it. The controller is %s.", w.Reason),
			About:   about(kindBroker, w.Group),
			Fix:     in.electionFix(w.Group),
			Blocks:  true,
		})
	}
	return found
}

// hasElectionWait reports whether electionWaits finds a group.
func (in *Input) hasElectionWait(group string) bool {
	return slices.ContainsFunc(in.Waits, func(w ElectionWait) bool { return w.Group == group && !w.IsInSyncDown })
}

func seeElectionWait(group string) string {
	return byHand("the election is waiting; for the reason, run: %s", shell.Command("namesrv controller show", group))
}

// electionRemedy returns the controller's advice that loses nothing, for a group without a master. The controller gives
// none while the cluster has no leader.
func (in *Input) electionRemedy(group string) (remedy, command string) {
	for _, w := range in.Waits {
		if w.Group == group {
			return byHand("%s", w.Remedy), w.Command
		}
	}
	return byHand("start the brokers of %s; to list them, run: %s", group, shell.Command("namesrv controller show", group)), ""
}

// electionFix adds the command that ends the wait.
func (in *Input) electionFix(group string) string {
	fix, command := in.electionRemedy(group)
	if command != "" {
		fix += "\n" + byHand("otherwise, end the wait (messages can be lost): %s", command)
	}
	return fix
}
