package web

import (
	"slices"

	"namesrv/findings"
)

// peerRow is a member of the cluster in a list.
type peerRow struct {
	Peer
	Condition condition
	Brokers   int // number of broker addresses that are connected to the peer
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
		rows[i] = peerRow{Peer: p, Condition: v.peerCondition(p), Brokers: connected[p.Member.ID]}
	}
	return rows
}

func (v *visit) peerCondition(p Peer) condition {
	role := "follower"
	switch {
	case !p.Report.Answered && p.Member.Replica:
		return condition{"bad", "replica, does not answer"}
	case !p.Report.Answered:
		return condition{"bad", "does not answer"}
	case p.Member.Leader:
		role = "leader"
	case p.Member.Replica:
		role = "replica"
	case !p.Member.Voter:
		role = "joining"
	}
	if _, problem := v.problemsOf("peer", p.Member.ID); problem.Color != "" {
		return condition{problem.Color, role + ", " + problem.Word}
	}
	return condition{"good", role}
}

func (v *visit) peers() (*content, error) {
	return &content{Title: "Peers", Section: "/peers", Data: v.peerRows()}, nil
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
