package findings

import (
	"fmt"
	"strconv"
	"strings"
)

// mismatchedOrders finds order configurations that list other queues than their topic has.
func mismatchedOrders(s *Input) (found []Finding) {
	if !s.ServesOrders {
		return nil
	}
	for _, o := range s.Orders {
		t := s.lookUp(o.Topic)
		if len(t.Queues) == 0 || t.IsStatic || o.Value == "" {
			continue
		}
		differences, corrected := s.compareOrder(o, t)
		if len(differences) == 0 {
			continue
		}
		found = append(found, Finding{
			Title: fmt.Sprintf("The order configuration of topic %s does not match its route: %s",
				o.Topic, joinNames(differences)),
			Affects: "Producers select queues from the order configuration. Sends to queues that do not exist can fail, " +
				"and queues that it omits get no messages.",
			About: about(kindTopic, o.Topic),
			Fix: byHand("changing the configuration remaps the sharding keys of ordered topic %s to other queues", Word(o.Topic)) + "\n" +
				byHand("pause its producers, let its consumers catch up, and then run: %s", orderCommand(o.Topic, corrected)),
		})
		if len(found) == maxKept {
			break
		}
	}
	return found
}

// compareOrder returns how a configuration differs from the route, and the entries that would match. It keeps the
// entries of groups that are down, drained or have lost the topic, because those states are temporary.
func (s *Input) compareOrder(o Order, t Topic) (differences, corrected []string) {
	listed := make(map[string]bool)
	for entry := range strings.SplitSeq(strings.TrimRight(o.Value, ";"), ";") {
		name, number, _ := strings.Cut(entry, ":")
		count, err := strconv.Atoi(number)
		g, q := s.group(name), t.queueOn(name)
		switch {
		case err != nil:
			differences = append(differences, fmt.Sprintf("%.40q is not BROKER:QUEUES", entry))
			continue
		case !g.hasRegisteredMaster() || g.Drained || g.hasLost(t.Name) && s.hasLostTopics(g):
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
		if !listed[q.Group] && q.Writable {
			differences, corrected = append(differences, q.Group+" is not listed"), append(corrected, q.orderEntry())
		}
	}
	return differences, corrected
}

func (q Queue) orderEntry() string { return fmt.Sprintf("%s:%d", q.Group, q.Write) }
