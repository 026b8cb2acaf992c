package web

import (
	"slices"
	"strings"

	"namesrv/findings"
)

// peerRow is a member of the cluster in a list.
type peerRow struct {
	Peer
	Condition condition
	Brokers   int // number of broker addresses that are connected to the peer
	Charts    []chart
	HasLeader bool // without a leader, nobody knows how far the peer is behind
}

// ID returns the node ID of the peer.
func (r peerRow) ID() string { return r.Member.ID }

func (v *visit) peerRows() []peerRow {
	connected := make(map[string]int)
	for _, c := range v.Check.Contacts {
		for _, id := range c.Peers {
			connected[id]++
		}
	}
	rows := make([]peerRow, len(v.Check.Peers))
	for i, p := range v.Check.Peers {
		rows[i] = peerRow{Peer: p, Condition: v.peerCondition(p), Brokers: connected[p.Member.ID], Charts: chartsOf(p.Trend), HasLeader: v.Check.Snapshot.HasLeader}
	}
	return rows
}

func (v *visit) peerCondition(p Peer) condition {
	role := p.Member.Role()
	switch {
	case !p.Report.Answered && p.Member.Replica:
		return condition{"bad", "replica, unreachable"}
	case !p.Report.Answered:
		return condition{"bad", "unreachable"}
	case p.Report.IsSuspended():
		return condition{"bad", "isolated, " + p.Report.Alone.Cause.Clause()}
	case p.Report.Alone != nil:
		return condition{"bad", "isolated"}
	}
	if _, problem := v.problemsOf("peer", p.Member.ID); problem.Color != "" {
		return condition{problem.Color, role + ", " + problem.Word}
	}
	return condition{"good", role}
}

// readinessOf returns the condition of a peer that is expected in a new cluster.
func readinessOf(p findings.ExpectedPeer) condition {
	if p.Problem != "" {
		return condition{"bad", "not ready"}
	}
	return condition{"good", "ready"}
}

// state returns the condition of a peer without the number of its problems.
func (r peerRow) state() condition {
	if !r.Report.Answered {
		return condition{"bad", "unreachable"}
	}
	role, _, _ := strings.Cut(r.Condition.Word, ",")
	return condition{r.Condition.Color, role}
}

var peerTable = tableSpec[peerRow]{sort: "name", state: peerRow.state, columns: []column[peerRow]{
	textColumn("Name", peerRow.ID), stateColumn(peerRow.state),
	textColumn("Client address", func(r peerRow) string { return r.Member.Client }),
	textColumn("Version", func(r peerRow) string { return r.Member.Version }),
	numberColumn("Lag", func(r peerRow) uint64 { return r.Member.Lag }),
	numberColumn("Broker addresses", func(r peerRow) int { return r.Brokers }),
	numberColumn("Free disk", func(r peerRow) float64 { return float64(r.Report.DiskFree) / float64(max(r.Report.DiskSize, 1)) }),
}}

func (v *visit) peers() (*content, error) {
	return &content{Title: "Peers", Section: "/peers", Data: peerTable.of(v, slices.Values(v.peerRows()))}, nil
}

type peerData struct {
	peerRow
	Findings []findings.Finding
}

func (v *visit) peer() (*content, error) {
	rows := v.peerRows()
	at := slices.IndexFunc(rows, func(r peerRow) bool { return r.Member.ID == v.path("name") })
	if at < 0 {
		return nil, notFound("The cluster has no member with this name.")
	}
	d := peerData{peerRow: rows[at]}
	d.Findings, _ = v.problemsOf("peer", d.Member.ID)
	return &content{Title: d.Member.ID, Section: "/peers", Data: d}, nil
}
