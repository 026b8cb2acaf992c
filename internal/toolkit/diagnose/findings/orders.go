package findings

import (
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// OrderNamespace is the KV namespace that contains the configuration of each ordered topic: its brokers, and their
// numbers of queues.
const OrderNamespace = "ORDER_TOPIC_CONFIG"

// wrongOrders finds configurations of ordered topics that contain an unregistered broker. Topics that miss the same
// brokers share a finding.
func wrongOrders(in *Input) (found []Finding) {
	if !in.ServesOrders {
		return nil
	}
	var keys []string
	byMissing := make(map[string][]brokenOrder)
	for _, o := range in.Orders {
		broken := in.checkOrder(o)
		if len(broken.missing) == 0 {
			continue
		}
		key := strings.Join(broken.missing, ";")
		if byMissing[key] == nil {
			keys = append(keys, key)
		}
		byMissing[key] = append(byMissing[key], broken)
	}
	for _, key := range keys {
		f := sharedOrderFinding(byMissing[key])
		if f.detail = key; in.HasMoreOrders {
			f.Affects += " More topics may be affected: there are too many order configurations to check them all."
		}
		found = append(found, f)
	}
	return found
}

// brokenOrder is an order configuration that lists unregistered brokers.
type brokenOrder struct {
	topic   string
	missing []string // sorted names of those brokers
	rest    []string // the other valid entries
}

// checkOrder does not count drained brokers as missing, because routes leave them out of the configuration.
func (in *Input) checkOrder(o Order) brokenOrder {
	b := brokenOrder{topic: o.Topic}
	for _, e := range protocol.ParseOrder(o.Value) {
		if isMissing := e.Queues > 0 && in.group(e.Broker) == nil && !in.Drained[e.Broker]; isMissing {
			b.missing = append(b.missing, e.Broker)
		} else if !e.IsMalformed {
			b.rest = append(b.rest, e.Text)
		}
	}
	slices.Sort(b.missing)
	return b
}

func (b brokenOrder) finding() Finding {
	missing := joinNames(b.missing)
	return Finding{
		Title:   fmt.Sprintf("The order configuration of topic %s lists %s, which is not registered", b.topic, missing),
		Affects: "Some ordered messages sent to this topic fail.",
		About:   append(about(kindTopic, b.topic), about(kindBroker, b.missing...)...),
		Fix: byHand("start %s", missing) + "\n" +
			byHand("only if the broker will never return, "+
				"remove it from the order configuration (this can reorder messages): %s", orderCommand(b.topic, b.rest)),
	}
}

// sharedOrderFinding returns one finding for topics that miss the same brokers. They must be sorted.
func sharedOrderFinding(orders []brokenOrder) Finding {
	f := orders[0].finding()
	if len(orders) == 1 {
		return f
	}
	var topics []string
	for _, o := range orders {
		topics = append(topics, o.topic)
	}
	missing := orders[0].missing
	f.Title = fmt.Sprintf("The order configurations of topics %s list %s, which is not registered",
		joinNames(topics), joinNames(missing))
	f.Affects = "Some ordered messages sent to these topics fail."
	f.About = append(about(kindTopic, topics[:min(len(topics), maxAbout/2)]...), about(kindBroker, missing...)...)
	f.Fix += "\n" + byHand("for the other topics' commands, run: namesrv topic explain NAME")
	f.topics = topics
	f.forTopic = func(name string) Finding { return orders[slices.Index(topics, name)].finding() }
	return f
}

// orderCommand returns the command that replaces the entries of a topic's order configuration. No topic has an
// empty name, so such a key is deleted.
func orderCommand(topic string, entries []string) string {
	if len(entries) == 0 || topic == "" {
		return shell.Command("namesrv kv delete", OrderNamespace, topic)
	}
	return shell.Command("namesrv kv put", OrderNamespace, topic, strings.Join(entries, ";"))
}

func withoutValues(orders []Order) []Order {
	redacted := make([]Order, len(orders))
	for i, o := range orders {
		redacted[i].Topic = o.Topic
	}
	return redacted
}
