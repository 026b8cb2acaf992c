package findings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"namesrv/internal/toolkit/diagnose/fleet"
)

// This file concerns static topics. Their clients keep using the logical queues of a broker that is drained or down, so
// even a graceful shutdown makes sends fail.

// missingOwners finds static topics with logical queues that no registered broker has. Topics that miss the same
// brokers share a finding.
func missingOwners(in *Input) (found []Finding) {
	byFormer := make(map[string][]string) // topics, by the names of their former groups
	for name, t := range in.failingTopics(func(t fleet.Summary) bool { return t.Read.IsFault() }) {
		if t.On("").Read.Reason != fleet.NoOwner {
			continue
		}
		var former []string
		for _, p := range t.Parts {
			if p.Read.Reason == fleet.Absent {
				former = append(former, p.Broker)
			}
		}
		key := strings.Join(former, "\x00")
		byFormer[key] = append(byFormer[key], name)
	}
	for _, key := range slices.Sorted(maps.Keys(byFormer)) {
		topics, former := byFormer[key], strings.FieldsFunc(key, func(r rune) bool { return r == 0 })
		start := "start the brokers that have these queues, and check that they can reach the name servers"
		if len(former) > 0 {
			start = "start " + joinNames(former)
		}
		f := Finding{
			Title: sentenceStart(topics, len(topics), "Static topic %s has", "Static topics %s have") +
				" logical queues on no registered broker",
			Affects: "Clients keep using all logical queues, so sends and pulls fail for these.",
			About:   append(about(kindTopic, topics[:min(len(topics), maxAbout/2)]...), about(kindBroker, former...)...),
			Fix: byHand("%s", start) + "\n" +
				byHand("only if they are lost for good, delete each topic, and create it again with mqadmin updateStaticTopic"),
			detail: "without " + key, topics: topics,
		}
		if slices.ContainsFunc(in.Died, func(d DeadGroup) bool { return slices.Contains(former, d.Name) }) {
			f.Follows = BrokerDied
		}
		found = append(found, f)
	}
	return found
}

// drainedWithoutMaster finds groups whose master was stopped for maintenance, although producers still send to them.
// groupsWithoutMaster reports all other groups without a master.
func drainedWithoutMaster(in *Input) (found []Finding) {
	byGroup := make(map[string][]string)
	for name, t := range in.failingTopics(func(t fleet.Summary) bool { return t.Kind == fleet.Static }) {
		for _, p := range t.Parts {
			if p.Send.Fails() && p.Send.Reason == fleet.NoMaster {
				byGroup[p.Broker] = append(byGroup[p.Broker], name)
			}
		}
	}
	for _, g := range in.Groups {
		if topics := byGroup[g.Name]; len(topics) > 0 && g.IsInMaintenance() {
			found = append(found, Finding{
				Title: fmt.Sprintf("Broker %s has no master, but owns logical queues of %s", g.Name,
					sentenceStart(topics, len(topics), "static topic %s", "static topics %s")),
				Affects: "Producers of static topics ignore a drain, so sends to these queues fail.",
				About:   append(about(kindBroker, g.Name), about(kindTopic, topics...)...),
				Fix:     byHand("start the master of %s", g.Name),
				Blocks:  true, topics: topics,
			})
		}
	}
	return found
}
