package findings

import "testing"

func TestDifferentVersions(t *testing.T) {
	mixed := peers("n1", "n2", "n3")
	mixed[0].Version = "1.1.0"
	unknown := peers("n1", "n2", "n3")
	unknown[0].Version = ""
	testRule(t, differentVersions, []ruleTest{
		{"the same", Input{Peers: peers("n1", "n2")}, nil},
		{"one is not known", Input{Peers: unknown}, nil},
		{"one newer", Input{Peers: mixed}, []string{"Peer n1 runs version 1.1.0, but other peers run 1.0.0"}},
	})
}
