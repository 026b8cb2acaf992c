package history

import "testing"

func TestChangesWithMoreUserTopicsThanFit(t *testing.T) {
	e := &Event{Broker: "a", BrokerCluster: "C", Topics: []string{"k", "m"}, MoreTopics: 9}
	for topic, want := range map[string]bool{"k": true, "l": false, "n": true, "a": true, "C": true, "%RETRY%g": true} {
		if got := e.Changes(topic); got != want {
			t.Errorf("%s: %t, want %t", topic, got, want)
		}
	}
}
