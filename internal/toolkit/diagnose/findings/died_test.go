package findings

import (
	"strings"
	"testing"
)

func TestDeadBrokers(t *testing.T) {
	died := DeadGroup{Name: "b", Address: "10.0.0.1:10911", Time: now, Why: "last connection closed"}
	testRule(t, deadBrokers, []ruleTest{
		{"no broker has died", Input{}, nil},
		{"a broker has died", Input{Died: []DeadGroup{died}}, []string{"Broker b at 10.0.0.1:10911 is gone"}},
	})
	others := []Group{{Name: "a"}}
	for want, groups := range map[string][]Group{"No broker is left": nil, "No topic is known to depend": others} {
		if got := deadBrokers(&Input{Died: []DeadGroup{died}, Groups: groups})[0]; !strings.HasPrefix(got.Affects, want) {
			t.Errorf("affects %q, want %q", got.Affects, want)
		}
	}
	died.Topics = []string{"t"}
	for unrouted, want := range map[string]string{
		"":          "All its topics are still available on other brokers. Cause: last connection closed.",
		"t":         "Clients find no route for topic t. Cause: last connection closed.",
		"t u v w x": "Clients find no route for topics t, u, v and 2 more. Cause: last connection closed.",
	} {
		died.Unrouted = strings.Fields(unrouted)
		if got := deadBrokers(&Input{Died: []DeadGroup{died}, Groups: others})[0]; got.Affects != want || !got.Since.Equal(now) {
			t.Errorf("affects %q since %s, want %q since %s", got.Affects, got.Since, want, now)
		}
	}
}
