package findings

import (
	"fmt"
	"strings"
)

const (
	maxSingleMasters = 5  // masters of one cluster that get a command each
	maxRepointLines  = 10 // commands in one fix
)

// repointDelay accompanies commands that change namesrvAddr. A broker applies the setting every two minutes, and then
// waits for its next registration.
const repointDelay = "# after updateBrokerConfig, a broker can take two and a half minutes " +
	"to register with the added peers"

// BrokerRef identifies a broker whose namesrvAddr should change.
type BrokerRef struct {
	Cluster string `json:"cluster"`
	Name    string `json:"name"`
	ID      int64  `json:"id"`
	Address string `json:"address"`
}

// RepointCommands returns shell commands, one per line, that set namesrvAddr of some brokers to all voters in s.Peers.
// They contact only peers that have answered. Many masters of one cluster share a command.
func (s *Snapshot) RepointCommands(brokers []BrokerRef) string {
	masters := make(map[string]int)
	for _, b := range brokers {
		if b.ID == 0 {
			masters[b.Cluster]++
		}
	}
	var shared, single []string
	isCovered := make(map[string]bool)
	for _, b := range brokers {
		switch {
		case b.ID != 0 || masters[b.Cluster] <= maxSingleMasters: // mqadmin skips slaves when given a cluster
			single = append(single, Option("-b", b.Address))
		case !isCovered[b.Cluster]:
			isCovered[b.Cluster] = true
			shared = append(shared, Option("-c", b.Cluster))
		}
	}
	var lines []string
	if len(shared) > 0 {
		lines = append(lines, byHand("-c updates every master of that cluster; use -b ADDRESS for a single broker"))
	}
	targets := append(shared, single...)
	for _, target := range targets[:min(len(targets), maxRepointLines)] {
		lines = append(lines, s.repointCommand(target))
	}
	if more := len(targets) - maxRepointLines; more > 0 {
		lines = append(lines, byHand("%s shown after you run the ones above",
			withNoun(more, "more command will be", "more commands will be")))
	}
	return strings.Join(lines, "\n")
}

func (s *Snapshot) repointCommand(target string) string {
	for _, p := range s.answeredPeers() {
		if p.Client != "" {
			target = Option("-n", p.Client) + " " + target
			break
		}
	}
	return fmt.Sprintf("mqadmin updateBrokerConfig %s -k namesrvAddr %s", target, Option("-v", s.ClientAddresses()))
}
