package web

import (
	"cmp"
	"fmt"
	"slices"

	"namesrv/admin/api"
	"namesrv/findings"
)

const (
	maxShownFindings = 20 // maximum number of problems on the overview
	maxShownBrokers  = 12 // maximum number of brokers on the overview
)

type overviewData struct {
	Verdict  condition // state of the cluster in one sentence
	Findings []findings.Finding
	More     int // number of problems that are not shown
	Peers    []peerRow
	Brokers  []brokerRow // broker groups, those with problems first
	Changes  []api.Event // latest changes of the tables, the newest one first
	Answered int         // number of peers that have answered the latest check
}

func (v *visit) overview() (*content, error) {
	d := overviewData{Verdict: v.clusterCondition(), Findings: v.Check.Findings, Peers: v.peerRows(),
		Changes: v.changesOf(api.EventFilter{Limit: recentChanges})}
	if d.More = len(d.Findings) - maxShownFindings; d.More > 0 {
		d.Findings = d.Findings[:maxShownFindings]
	}
	for _, p := range v.Check.Peers {
		if p.Report.Answered {
			d.Answered++
		}
	}
	d.Brokers = v.goneRows(new(pager))
	for g := range v.State.Brokers() {
		d.Brokers = append(d.Brokers, v.brokerRow(g))
	}
	slices.SortStableFunc(d.Brokers, func(a, b brokerRow) int { return cmp.Compare(a.urgency(), b.urgency()) })
	d.Brokers = d.Brokers[:min(len(d.Brokers), maxShownBrokers)]
	return &content{Title: "Overview", Section: "/", Data: d}, nil
}

// clusterCondition says in one sentence whether the cluster works.
func (v *visit) clusterCondition() condition {
	blocked := v.blockedTopics()
	switch problems := len(v.Check.Findings); {
	case !v.Status.Formed:
		return condition{"warn", "Waiting to become part of a cluster"}
	case !v.Status.Linearizable:
		return condition{"bad", "No leader: nothing can be changed, and this page may be outdated"}
	case blocked > 0:
		return condition{"bad", "Producers cannot send to " + countOf(blocked, "topic")}
	case problems == 0 && v.State.Counts().Brokers == 0:
		return condition{"warn", "Serving, but no broker is registered"}
	case problems == 0:
		return condition{"good", "Serving, all is well"}
	case problems == 1:
		return condition{colorOf(v.Check.Findings), "Serving, one thing to look at"}
	default:
		return condition{colorOf(v.Check.Findings), fmt.Sprintf("Serving, %s things to look at", inWords(problems))}
	}
}

// blockedTopics returns the number of topics to which producers cannot send because brokers have died, have no master,
// or are read only. It does not count topics that are configured as read only at their brokers.
func (v *visit) blockedTopics() int {
	blocked := len(v.unroutedTopics())
	closed := make(map[string]bool) // broker groups that accept no messages
	for g := range v.State.Brokers() {
		closed[g.Name] = g.MinID() > 0 || v.State.IsDrained(g.Name)
	}
	for t := range v.State.Topics() {
		isAllowed, isAccepted := false, false
		for _, q := range t.Queues {
			isAllowed = isAllowed || (q.Declared.Perm|q.Settings.Perm)&permWrite != 0
			isAccepted = isAccepted || q.Settings.Perm&permWrite != 0 && !closed[q.Broker]
		}
		if isAllowed && !isAccepted && !v.State.IsInternal(t) {
			blocked++
		}
	}
	return blocked
}
