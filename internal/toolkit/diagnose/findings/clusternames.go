package findings

import (
	"fmt"

	"namesrv/internal/util/shell"
)

// differentClusters finds broker groups whose members disagree on brokerClusterName.
func differentClusters(in *Input) (found []Finding) {
	for _, g := range in.Groups {
		var others []string
		for _, b := range g.Brokers {
			if b.OtherCluster != "" {
				others = append(others, fmt.Sprintf("%s is in %s", b.Address, b.OtherCluster))
			}
		}
		if len(others) == 0 || len(found) == maxKept {
			continue
		}
		found = append(found, Finding{
			Title: shell.ReplaceHidden(fmt.Sprintf("Broker %s is in cluster %s, but %s", g.Name, g.Cluster, joinNames(others))),
			Affects: "A slave in another cluster is not given its master's address, so it may replicate nothing. " +
				"If it becomes master, the group moves to its cluster.",
			About: about(kindBroker, g.Name),
			Fix:   byHand("set the same brokerClusterName on all brokers of the group, and restart those that you change"),
		})
	}
	return found
}
