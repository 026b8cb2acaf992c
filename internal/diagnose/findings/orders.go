package findings

import (
	"fmt"
	"strings"
)

// OrderNamespace is the KV namespace that contains the configuration of each ordered topic: its brokers, and their
// numbers of queues.
const OrderNamespace = "ORDER_TOPIC_CONFIG"

// wrongOrders finds configurations of ordered topics that contain an unregistered broker.
func wrongOrders(s *Input) (found []Finding) {
	for _, o := range s.Orders {
		var missing, rest []string
		for entry := range strings.SplitSeq(o.Value, ";") {
			name, _, _ := strings.Cut(entry, ":")
			switch {
			case name == "":
			case s.group(name) == nil:
				missing = append(missing, name)
			default:
				rest = append(rest, entry)
			}
		}
		if len(missing) == 0 {
			continue
		}
		fix := orderCommand(o.Topic, rest)
		found = append(found, Finding{
			Title:   fmt.Sprintf("The order configuration of topic %s lists %s, which is not registered", o.Topic, joinNames(missing)),
			Affects: "Some ordered messages sent to this topic fail.",
			About:   append(about(kindTopic, o.Topic), about(kindBroker, missing...)...),
			Fix: byHand("start %s", joinNames(missing)) + "\n" +
				byHand("only if the broker will never return, "+
					"remove it from the order configuration (this can reorder messages): %s", fix),
		})
	}
	return found
}

// orderCommand returns the command that replaces the entries of a topic's order configuration. No topic has an
// empty name, so such a key is deleted.
func orderCommand(topic string, entries []string) string {
	if len(entries) == 0 || topic == "" {
		return Command("namesrv kv delete", OrderNamespace, topic)
	}
	return Command("namesrv kv put", OrderNamespace, topic, strings.Join(entries, ";"))
}

func withoutValues(orders []Order) []Order {
	redacted := make([]Order, len(orders))
	for i, o := range orders {
		redacted[i].Topic = o.Topic
	}
	return redacted
}
