package findings

import "testing"

func TestSplitBrain(t *testing.T) {
	split, down := peers("n1", "n2"), peers("n1", "n2")
	split[0].RivalClusters = map[string]string{"n3:9875": "b"}
	split[1].RivalClusters = map[string]string{"n3:9875": "b", "n4:9875": "b"}
	down[1].Responded, down[1].OtherCluster = false, "unrelated"
	testRule(t, splitBrain, []ruleTest{
		{"an unreachable peer", Input{Peers: down}, nil},
		{"rivals", Input{Peers: split},
			[]string{"Split brain: after a recovery or a restore, a separate cluster is running at n3:9875 and n4:9875"}},
	})
}
