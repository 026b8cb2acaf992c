package simulator

import "testing"

// TestSplitRegistrationOutlastsFaults has brokers whose data versions the peers mostly do not log.
func TestSplitRegistrationOutlastsFaults(t *testing.T) {
	layout := Layout{Voters: 3, Groups: []Group{{Splits: true, Slaves: 1}, {Splits: true, Knows: "n2"}}}
	for name, steps := range map[string][]Step{
		"changed topics": {CreateTopic("a").At(110), CreateTopic("a").At(150), DeleteTopic("a").At(200)},
		"a partition": {
			Cut("n2", "n0").At(110).For(50), Cut("n2", "n1").At(110).For(50),
			CreateTopic("a").At(120), CreateTopic("b").At(125),
		},
		"restarts":     {Stop("a0").At(110).For(5), Crash("n2").At(150).For(5)},
		"a lost store": {CreateTopic("b").At(20), LoseStore("b").At(110).For(5)},
	} {
		t.Run(name, func(t *testing.T) { playUntil(t, 240, layout, steps...) })
	}
}
