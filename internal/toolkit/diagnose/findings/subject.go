package findings

import (
	"fmt"
	"slices"

	"namesrv/admin/api"
)

// OfBroker returns the findings that concern a broker group. The findings must come from FirstSeen.Check.
func OfBroker(found []Finding, name string) []api.Finding {
	chosen := choose(found, func(f *Finding) bool { return f.reach == everything || f.isAbout(kindBroker, name) })
	for i, f := range chosen {
		if f.forBroker != nil {
			chosen[i].Title, chosen[i].Fix = f.forBroker(name)
		}
	}
	return Reported(append(chosen, incomplete(found)...))
}

// OfTopic returns the findings that concern a topic: those that name it, those about its broker groups as a whole, and those
// about all clients. former names the groups that have had the topic, but are gone or have lost it. The findings must come
// from FirstSeen.Check of this snapshot.
func (in *Input) OfTopic(found []Finding, topic string, former []string) []api.Finding {
	t, groups := in.lookUp(topic), make(map[string]bool)
	for _, name := range former {
		groups[name] = true
	}
	for _, q := range t.Queues {
		groups[q.Group] = true
	}
	isUnknown := len(groups) == 0
	chosen := choose(found, func(f *Finding) bool {
		if f.Rule == RegistrationRefused && isUnknown { // a refused broker may have any topic
			return true
		}
		if f.topics != nil {
			_, has := slices.BinarySearch(f.topics, t.Name)
			return has
		}
		return f.reach == everything || f.Rule != OneBrokerOnly && f.isAbout(kindTopic, t.Name) ||
			f.hasOnlyWholeBrokers() && slices.ContainsFunc(f.objects, func(o api.Object) bool { return o.Kind == kindBroker && groups[o.Name] })
	})
	for i, f := range chosen {
		if f.forTopic != nil {
			narrowed := f.forTopic(t.Name)
			chosen[i].Title, chosen[i].Affects, chosen[i].Fix = narrowed.Title, narrowed.Affects, narrowed.Fix
			chosen[i].About = narrowed.About[:min(len(narrowed.About), maxAbout)]
		}
		if f.Rule != BrokerReadOnly { // only its fix can be for another topic
			continue
		}
		if g := in.group(f.About[0].Name); g.master() != nil {
			chosen[i].Fix = in.reopenFix(g, []string{t.Name})
			chosen[i] = in.markWaiting(chosen[i])
		}
	}
	chosen = append(chosen, in.unwritableQueues(t)...)
	chosen = append(chosen, in.silentMasters(t)...)
	if len(chosen) == 0 && len(former) == 0 { // a single broker is only a risk, and would distract from a problem
		chosen = in.oneBrokerOnly(found, t)
	}
	refused := choose(found, func(f *Finding) bool { return f.reach == oneClient })
	if more := len(refused) - maxRefused; more > 0 {
		refused = refused[:maxRefused]
		refused[maxRefused-1].Affects += fmt.Sprintf(" namesrv doctor reports %d more like this.", more)
	}
	return Reported(slices.Concat(chosen, refused, incomplete(found)))
}

// maxRefused is how many refused clients OfTopic returns. They may be strangers, and must not displace other findings.
const maxRefused = 2

// oneBrokerOnly narrows the finding of this name to one topic.
func (in *Input) oneBrokerOnly(found []Finding, t Topic) (chosen []Finding) {
	at := slices.IndexFunc(found, func(f Finding) bool { return f.Rule == OneBrokerOnly })
	if at < 0 {
		return nil
	}
	only := *in // the finding about all topics has commands for other topics
	only.Topics = slices.Values([]Topic{t})
	for _, f := range topicsOnOneBroker(&only) {
		f.Rule, f.Since = OneBrokerOnly, found[at].Since
		chosen = append(chosen, f)
	}
	return chosen
}

// impact says whom a problem concerns.
type impact int

const (
	named      impact = iota // the objects that the finding names
	oneClient                // a client that may want any topic
	everything               // also every topic and broker
)

// choose returns the findings for which isWanted returns true. It leaves out peers that are isolated: a broker that differs
// from their stored tables has no problem itself.
func choose(found []Finding, isWanted func(*Finding) bool) []Finding {
	var chosen []Finding
	for _, f := range Expanded(found) {
		if f.Cause == "" && isWanted(&f) {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

func (f *Finding) isAbout(kind, name string) bool {
	return slices.Contains(f.objects, api.Object{Kind: kind, Name: name})
}

func (f *Finding) hasOnlyWholeBrokers() bool {
	return !slices.ContainsFunc(f.objects, func(o api.Object) bool { return o.Kind == kindTopic })
}
