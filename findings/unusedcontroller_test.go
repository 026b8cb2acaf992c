package findings

import (
	"testing"
	"time"
)

func TestUnusedControllers(t *testing.T) {
	lastHeard := func(ago time.Duration, hasLeader bool) Snapshot {
		master := Broker{Address: "m:1", Heard: now.Add(-ago)}
		return Snapshot{HasLeader: hasLeader, Unused: []string{"a"}, Groups: []Group{{Name: "a", Brokers: []Broker{master}}}}
	}
	testRule(t, unusedControllers, []ruleTest{
		{"running master", lastHeard(time.Second, true), []string{"Broker a has a master, but sends no heartbeats to the controller"}},
		{"silent master", lastHeard(2*time.Minute, true), nil},
		{"no leader", lastHeard(time.Second, false), nil},
	})
}
