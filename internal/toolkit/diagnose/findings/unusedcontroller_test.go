package findings

import (
	"testing"
	"time"
)

func TestUnusedControllers(t *testing.T) {
	lastSeen := func(ago time.Duration, hasLeader bool) Input {
		master := Broker{Address: "m:1", Seen: now.Add(-ago)}
		return Input{HasLeader: hasLeader, Unused: []string{"a"}, Groups: []Group{{Name: "a", Brokers: []Broker{master}}}}
	}
	testRule(t, unusedControllers, []ruleTest{
		{"running master", lastSeen(time.Second, true), []string{"Broker a has a master, but sends no heartbeats to the controller"}},
		{"silent master", lastSeen(2*time.Minute, true), nil},
		{"no leader", lastSeen(time.Second, false), nil},
	})
}
