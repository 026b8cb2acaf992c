package findings

import "fmt"

// deadBrokers finds broker groups whose last broker has died and not come back. Brokers that were shut down properly
// unregister themselves, and are not reported.
func deadBrokers(s *Snapshot) (found []Finding) {
	for _, d := range s.Died {
		affects := "Other brokers have all its topics."
		switch {
		case len(d.Unrouted) > 0 && s.IsAlone:
			affects = sentenceStart(d.Unrouted, len(d.Unrouted), "No other broker has topic %s.", "No other broker has topics %s.") + " Clients get the stored route, or an error."
		case len(d.Unrouted) > 0:
			affects = sentenceStart(d.Unrouted, len(d.Unrouted), "Clients find no route for topic %s.", "Clients find no route for topics %s.")
		case len(s.Groups) == 0:
			affects = "No broker is left, so clients find no routes."
		case len(d.Topics) == 0:
			affects = "This broker had no known topics other than system topics."
		}
		first := byHand("start %s again; if it is running, check that it can reach the name servers", d.Name)
		if denied := s.denialOf(d.Name); denied != nil {
			first += "\n" + byHand("%s was refused under this name. If you know this caller, %s", denied.Caller, denied.Remedy)
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s at %s is gone", d.Name, d.Address),
			Since:   d.Time,
			Affects: fmt.Sprintf("%s Cause: %s.", affects, d.Why),
			About:   append(about(kindBroker, d.Name), about(kindTopic, d.Unrouted...)...),
			Blocks:  true, topics: d.Topics,
			Fix: first + "\n" +
				// This command makes the name server forget the topics of the broker, which is wrong if the broker can
				// return. It is in a shell comment, so that nobody runs it by copying all lines into a shell.
				byHand("only if it will never return, clear this finding and forget which topics the broker had: %s", Command("namesrv topic restore --forget", d.Name)),
		})
	}
	return found
}
