package findings

import (
	"fmt"
	"time"
)

// BrokerSilent is the rule for a master that is connected, but has missed a registration. A broker may be configured
// to register rarely, so only the explanation of a topic reports it.
const BrokerSilent = "broker-silent"

// SilentAfter is how long after its last request a broker with the default settings has missed a registration.
const SilentAfter = registrationInterval + 10*time.Second

// silentMasters finds the masters of a topic that may be hung. Some stay in the routes for their whole timeout.
func (in *Input) silentMasters(t Topic) (found []Finding) {
	for _, q := range t.Queues {
		g := in.group(q.Group)
		master := g.master()
		if master == nil {
			continue
		}
		silence := in.Now.Sub(master.Seen)
		if master.Seen.IsZero() || silence <= SilentAfter {
			continue
		}
		found = append(found, Finding{Rule: BrokerSilent, Since: master.Seen, About: about(kindBroker, g.Name),
			Title: fmt.Sprintf("Broker %s at %s was last seen %d s ago", g.Name, master.Address, int(silence.Seconds())),
			Affects: "Brokers register every 30 s, unless registerNameServerPeriod is higher. " +
				"If this one hangs, sends to it time out until it is removed from the routes.",
			Fix: byHand("check that the process of %s responds, and that it can reach the name servers", g.Name),
		})
	}
	return found
}

// Silence returns how long a registered broker had sent nothing at the time of the input, and whether it was connected
// to a peer. A broker that has registered since then counts as connected.
func Silence(in *Input, group, address string) (_ time.Duration, isConnected bool) {
	if g := in.group(group); g != nil {
		for _, b := range g.Brokers {
			switch {
			case b.Address != address:
			case b.Seen.IsZero():
				return 0, len(b.Peers) > 0
			default:
				return in.Now.Sub(b.Seen), true
			}
		}
	}
	return 0, true
}
