package findings

import "testing"

func TestGroupsWithoutMaster(t *testing.T) {
	testRule(t, groupsWithoutMaster, []ruleTest{
		{"master and slave", Input{Groups: []Group{{Name: "b", Brokers: []Broker{{ID: 0}, {ID: 1}}}}}, nil},
		{"slave alone", Input{Groups: []Group{{Name: "b", Brokers: []Broker{{ID: 1}}}}}, []string{"Broker b has no master"}},
		{"elected master", Input{Groups: []Group{{Name: "b", Brokers: []Broker{{ID: 2}}, Elected: true}}}, []string{"Broker b has no master"}},
		{"DLedger broker before its election", Input{Groups: []Group{{Name: "b", Brokers: []Broker{{ID: -1}, {ID: 1}}}}}, nil},
	})
}
