package findings

import (
	"fmt"
	"strings"

	"namesrv/internal/util/shell"
)

const (
	maxSingleMasters = 5  // masters of one cluster that get a command each
	maxRepointLines  = 10 // commands in one fix
)

// RepointCaveats can follow [Input.NewListAdvice] in output that has it only once. A broker applies the setting every
// two minutes, and then waits for its next registration.
const RepointCaveats = "# caution: " + updateTraps + ". " + oldBrokerTrap + "\n" +
	"# after updateBrokerConfig, a broker can take two and a half minutes to register with the added peers"

// Caveats of mqadmin updateBrokerConfig. The first applies to every setting, and the second to namesrvAddr.
const (
	updateTraps = "updateBrokerConfig is undone by a restart if the broker's file is read-only. " +
		"It rewrites a writable file, pinning the current IP address as brokerIP1"
	oldBrokerTrap = "Brokers before 4.9.4 use a new list only after a restart"
)

// BrokerRef identifies a broker whose namesrvAddr should change.
type BrokerRef struct {
	Cluster string `json:"cluster"`
	Name    string `json:"name"`
	ID      int64  `json:"id"`
	Address string `json:"address"`
}

// NewListAdvice returns the ways to connect some brokers to all voters in in.Peers, best first. absent names the peers
// that the brokers may be relying on, if those are down or leaving. Every line is a shell comment, because
// updateBrokerConfig can break a broker at its next restart.
func (in *Input) NewListAdvice(brokers []BrokerRef, absent ...string) string {
	var steps []string
	edit := "set namesrvAddr=" + in.ClientAddresses() +
		" in each broker's own configuration (file, -n or NAMESRV_ADDR), and restart the brokers one at a time"
	if len(absent) > 0 {
		steps = append(steps, byHand("brokers need no change if you bring back %s, "+
			"or give a replacement the same name or address", joinNames(absent)))
		edit = "otherwise, " + edit
	}
	steps = append(steps, byHand("%s", edit),
		byHand("as a last resort, update running brokers; first read the pitfalls in "+
			"docs/membership.md#give-brokers-a-new-list"))
	for line := range strings.SplitSeq(in.RepointCommands(brokers), "\n") {
		steps = append(steps, byHand("%s", strings.TrimPrefix(line, "# ")))
	}
	return strings.Join(steps, "\n")
}

// RepointCommands returns shell commands, one per line, that set namesrvAddr of some brokers to all voters in in.Peers.
// They contact only peers that have answered. Many masters of one cluster share a command.
func (in *Input) RepointCommands(brokers []BrokerRef) string {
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
			single = append(single, shell.Option("-b", b.Address))
		case !isCovered[b.Cluster]:
			isCovered[b.Cluster] = true
			shared = append(shared, shell.Option("-c", b.Cluster))
		}
	}
	var lines []string
	if len(shared) > 0 {
		lines = append(lines, byHand("-c updates every master of that cluster; use -b ADDRESS for a single broker"))
	}
	targets := append(shared, single...)
	for _, target := range targets[:min(len(targets), maxRepointLines)] {
		lines = append(lines, in.repointCommand(target))
	}
	if more := len(targets) - maxRepointLines; more > 0 {
		lines = append(lines, byHand("%s shown after you run the ones above",
			withNoun(more, "more command will be", "more commands will be")))
	}
	return strings.Join(lines, "\n")
}

func (in *Input) repointCommand(target string) string {
	for _, p := range in.respondingPeers() {
		if p.Client != "" {
			target = shell.Option("-n", p.Client) + " " + target
			break
		}
	}
	return fmt.Sprintf("mqadmin updateBrokerConfig %s -k namesrvAddr %s", target, shell.Option("-v", in.ClientAddresses()))
}
