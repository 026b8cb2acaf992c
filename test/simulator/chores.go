package simulator

import "slices"

// endings are the ways in which RestartMaster and RestartGroup end a broker.
var endings = map[string]func(name string) Step{"stop": Stop, "crash": Crash, "power off": PowerOff}

// RestartMaster ends the broker that is the master of a group at that time.
func RestartMaster(group, how string) Step {
	return step("RestartMaster", func(w *world) func() {
		master := w.group(group).master()
		if master == nil {
			return nil
		}
		return endings[how](master.name).do(w)
	}, group, how)
}

// RestartGroup ends all brokers of a group, the slaves first, and starts them again together.
func RestartGroup(group, how string) Step {
	return step("RestartGroup", func(w *world) func() {
		brokers := slices.Clone(w.group(group).brokers)
		slices.SortStableFunc(brokers, func(a, b *broker) int { return b.run.role - a.run.role })
		var restarts []func()
		for _, b := range brokers {
			restarts = append(restarts, endings[how](b.name).do(w))
		}
		return func() {
			for _, restart := range restarts {
				restart()
			}
		}
	}, group, how)
}

// chore restarts a master or its group, often within the heartbeat timeout.
func (d *dice) chore() Step {
	restart := pick(d.Rand, []func(group, how string) Step{RestartMaster, RestartGroup})
	return restart(d.group(), pick(d.Rand, []string{"stop", "crash", "power off"})).For(d.seconds(1, 20))
}
