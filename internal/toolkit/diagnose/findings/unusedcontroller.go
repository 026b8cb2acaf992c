package findings

import "fmt"

// unusedControllers finds groups that have left this controller without "controller clean". They work until their master
// changes, because the master record still decides who may be the master.
func unusedControllers(in *Input) (found []Finding) {
	if !in.HasLeader {
		return nil
	}
	for _, group := range in.Unused {
		if master := in.group(group).master(); master == nil || !master.isSeen(in.Now) {
			continue // silent brokers can stay routed for minutes
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s has a master, but sends no heartbeats to the controller", group),
			Affects: "This controller cannot replace a failed master, and can refuse one that another controller elects.",
			About:   about(kindBroker, group),
			Fix: byHand("if the group should use this controller, check its controllerAddr and enableControllerMode") + "\n" +
				byHand("only if it has left this controller: %s", cleanCommand(group, nil)),
		})
	}
	return found
}
