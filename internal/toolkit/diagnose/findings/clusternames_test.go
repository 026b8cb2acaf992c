package findings

import "testing"

func TestDifferentClusters(t *testing.T) {
	mixed := Group{Name: "a", Cluster: "prod", Brokers: []Broker{
		{Address: "m:1"}, {ID: 1, Address: "s:1", OtherCluster: "DefaultCluster"},
	}}
	testRule(t, differentClusters, []ruleTest{
		{"the same", Input{Groups: []Group{group("a", "m:1")}}, nil},
		{"different", Input{Groups: []Group{mixed}}, []string{"Broker a is in cluster prod, but s:1 is in DefaultCluster"}},
	})
}
