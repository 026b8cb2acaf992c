package web

import (
	"cmp"
	"slices"

	"namesrv/admin/api"
	"namesrv/admin/verdict"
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
	said := verdict.Of(v.Status, v.State, v.Check.Findings)
	return condition{said.Level, said.Text}
}
