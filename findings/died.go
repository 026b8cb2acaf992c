package findings

import (
	"fmt"
	"strings"
)

// deadBrokers finds broker groups whose last broker has died and not come back. Brokers that were shut down properly
// unregister themselves, and are not reported.
func deadBrokers(s *Snapshot) (found []Finding) {
	for _, d := range s.Died {
		affects := "All its topics are still available on other brokers."
		switch {
		case len(d.Unrouted) > 0 && s.IsAlone:
			affects = sentenceStart(d.Unrouted, len(d.Unrouted), "No other broker has topic %s.", "No other broker has topics %s.") +
				" Clients of this isolated peer get the last committed route, or an error."
		case len(d.Unrouted) > 0:
			affects = sentenceStart(d.Unrouted, len(d.Unrouted), "Clients find no route for topic %s.", "Clients find no route for topics %s.")
		case len(s.Groups) == 0:
			affects = "No broker is left, so clients find no routes."
		case len(d.Topics) == 0:
			affects = "This broker had no known topics other than system topics."
		}
		first := byHand("start %s again; if it is running, check that it can reach the name servers", d.Name)
		cause := d.Why
		if symptom, ok := d.unheardSymptom(); ok && len(s.downPeers()) > 0 {
			cause = fmt.Sprintf("%s. It may be running but unable to register, because %s", symptom, s.downClause())
			first = byHand("bring back %s, or list all peers in the namesrvAddr of %s with this command (the broker "+
				"must be running):", joinNames(s.downPeers()), d.Name) +
				"\n" + s.repointCommand(Option("-b", d.Address)) + "\n" + repointDelay
		}
		if denied := s.denialOf(d.Name); denied != nil {
			first += "\n" + byHand("%s was refused when registering under this broker name. "+
				"If you know this caller, %s", denied.Caller, denied.Remedy)
		}
		found = append(found, Finding{
			Title:   fmt.Sprintf("Broker %s at %s is gone", d.Name, d.Address),
			Since:   d.Time,
			Affects: fmt.Sprintf("%s Cause: %s.", affects, cause),
			About:   append(about(kindBroker, d.Name), about(kindTopic, d.Unrouted...)...),
			Blocks:  true, topics: d.Topics,
			Fix: first + "\n" +
				// This command makes the name server forget the topics of the broker, which is wrong if the broker can
				// return. It is in a shell comment, so that nobody runs it by copying all lines into a shell.
				byHand("only if the broker will never return, "+
					"discard its saved topic list to clear this finding: %s", Command("namesrv topic restore --forget", d.Name)),
		})
	}
	return found
}

// unheardSymptom returns d.Why without its guess at the cause, if the broker was removed because no peer heard from it.
// The history stores the reason only as text.
func (d Died) unheardSymptom() (symptom string, ok bool) {
	symptom, _, _ = strings.Cut(d.Why, ": ")
	for _, prefix := range []string{"silent for", "did not register", "registered with no reachable peer"} {
		if strings.HasPrefix(symptom, prefix) {
			return symptom, true
		}
	}
	return "", false
}
