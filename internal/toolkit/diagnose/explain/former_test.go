package explain

import (
	"testing"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/findings"
)

func TestFormerBrokersComeFromTheTables(t *testing.T) {
	created := api.Event{Kind: history.Topic, Broker: "a", Topics: []string{"T"}, Title: "created"}
	left := api.Event{Kind: history.Broker, Broker: "a", Topics: []string{"S"}, MoreTopics: 9,
		Title: "a lost its master"}
	for want, f := range map[string]Facts{
		"Change: a lost its master":     factsOf(created, left),
		"does not show when this began": factsOf(),
	} {
		f.FormerBrokers = []string{"a"}
		response, _ := explained("T", noRoute, f)
		checkResponse(t, response.String(), want, "It was on a. Start a")
	}
}

func TestSilentMaster(t *testing.T) {
	f := factsOf()
	f.Findings = []api.Finding{{Rule: findings.BrokerSilent}}
	response, _ := explained("T", route(), f)
	checkResponse(t, response.String(), "sends may fail")
}
