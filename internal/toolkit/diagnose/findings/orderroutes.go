package findings

import (
	"fmt"
	"slices"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/shell"
	"namesrv/remoting/protocol"
)

// malformedOrders finds order configurations on which clients throw an exception.
func malformedOrders(in *Input) (found []Finding) {
	for _, o := range in.Orders {
		entries := protocol.ParseOrder(o.Value)
		at := slices.IndexFunc(entries, func(e protocol.OrderEntry) bool { return e.IsMalformed && !in.Drained[e.Broker] })
		if at < 0 || !in.judge(o.Topic).HasMalformedOrder() {
			continue
		}
		_, corrected := in.compareOrder(o, in.lookUp(o.Topic))
		found = append(found, Finding{
			Title: fmt.Sprintf("The order configuration of topic %s is malformed: %.40q is not BROKER:QUEUES",
				o.Topic, entries[at].Text),
			Affects: "Clients throw an exception when they read the route, so new producers cannot send, " +
				"and push consumers do not start. Running clients keep the route that they had.",
			About: about(kindTopic, o.Topic),
			Fix:   correctOrderFix(o.Topic, corrected),
		})
		if len(found) == maxKept {
			break
		}
	}
	return found
}

// mismatchedOrders finds order configurations that list other queues than their topic has.
func mismatchedOrders(in *Input) (found []Finding) {
	if !in.ServesOrders {
		return nil
	}
	for _, o := range in.Orders {
		t := in.lookUp(o.Topic)
		if t.IsStatic && len(found) < maxKept && in.judgeIfFailing(o.Topic).IsStaticWithOrder() {
			found = append(found, staticWithOrder(o.Topic))
		}
		if len(t.Queues) == 0 || t.IsStatic || o.Value == "" {
			continue
		}
		differences, corrected := in.compareOrder(o, t)
		if len(differences) == 0 {
			continue
		}
		judged := in.judgeIfFailing(o.Topic)
		fails := slices.ContainsFunc(judged.Parts, func(p fleet.Part) bool {
			lacksTopic := p.Send.Reason == fleet.NotInRoute && in.group(p.Broker) != nil
			return lacksTopic || p.Send.Reason == fleet.NoSuchQueue
		})
		if judged.HasMalformedOrder() {
			continue
		}
		f := Finding{
			Title: fmt.Sprintf("The order configuration of topic %s does not match its route: %s",
				o.Topic, joinNames(differences)),
			Affects: "Producers select queues from the order configuration, so queues that it omits get no messages.",
			About:   about(kindTopic, o.Topic),
			Fix:     correctOrderFix(o.Topic, corrected),
		}
		if f.Broken = fails; fails {
			f.Affects = "Producers select queues from the order configuration, and sends to those that do not exist fail."
		}
		if found = append(found, f); len(found) >= maxKept {
			break
		}
	}
	return found
}

func staticWithOrder(topic string) Finding {
	return Finding{
		Title:   fmt.Sprintf("Static topic %s has an order configuration", topic),
		Affects: "Producers then use physical queues, for which they find no broker, so all sends fail.",
		About:   about(kindTopic, topic),
		Fix:     byHand("unless the topic is being converted, run: %s", orderCommand(topic, nil)),
		Broken:  true,
	}
}

func correctOrderFix(topic string, corrected []string) string {
	return byHand("changing the configuration remaps the sharding keys of ordered topic %s to other queues", shell.Word(topic)) +
		"\n" + byHand("pause its producers, let its consumers catch up, and then run: %s", orderCommand(topic, corrected))
}

// compareOrder returns how a configuration differs from the route, and the entries that would match. It keeps the
// entries of groups that are down, drained or have lost the topic, because those states are temporary.
func (in *Input) compareOrder(o Order, t Topic) (differences, corrected []string) {
	listed := make(map[string]bool)
	for _, e := range protocol.ParseOrder(o.Value) {
		name, count, entry := e.Broker, e.Queues, e.Text
		g, q := in.group(name), t.queueOn(name)
		switch {
		case e.IsMalformed:
			continue
		case g.master() == nil, g.Drained:
		case g.hasLost(t.Name) && in.hasLostTopics(g):
		case q == nil:
			differences = append(differences, name+" does not have the topic")
			continue
		case count != int(q.Write):
			differences = append(differences,
				fmt.Sprintf("%s has %s instead of %d", name, withNoun(int(q.Write), "write queue", "write queues"), count))
			entry = q.orderEntry()
		}
		listed[name], corrected = true, append(corrected, entry)
	}
	for _, q := range t.Queues {
		if !listed[q.Group] && q.ClosedBy == fleet.NoReason {
			differences, corrected = append(differences, q.Group+" is not listed"), append(corrected, q.orderEntry())
		}
	}
	return differences, corrected
}

func (q Queue) orderEntry() string { return fmt.Sprintf("%s:%d", q.Group, q.Write) }
