package web

import (
	"cmp"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/findings"
	"namesrv/fsm"
	"namesrv/fsm/elections"
)

const rowsPerPage = 50

// brokerRow is a broker group in a list.
type brokerRow struct {
	*fsm.BrokerGroup
	Condition condition
	Topics    int
	Heard     string    // time since a peer last received a request from any broker of the group; "" if none has
	Changed   uint64    // log index of the latest registration that changed the group
	Gone      time.Time // when the last broker of the group died; zero if one is registered

	elected *elections.Set // all brokers of the group, if the peers elect its master; otherwise nil
}

func (r *brokerRow) urgency() int {
	return slices.Index([]string{"bad", "warn", "good"}, r.Condition.Color)
}

// Role returns the role of a broker in its group, such as "master" or "slave 1, in sync".
func (r brokerRow) Role(id int64, addr string) string {
	switch {
	case !r.Gone.IsZero():
		return "" // the history of changes does not contain the roles of dead brokers
	case r.elected == nil:
		return roleOf(id)
	}
	at := slices.IndexFunc(r.elected.Members, func(m elections.Member) bool { return m.Addr == addr })
	switch {
	case at < 0:
		return roleOf(id)
	case r.elected.Members[at].ID == r.elected.Master:
		return "elected master"
	case r.elected.IsInSync(r.elected.Members[at].ID):
		return roleOf(r.elected.Members[at].ID) + ", in sync"
	}
	return roleOf(r.elected.Members[at].ID) + ", not in sync"
}

func (v *visit) brokerRow(g *fsm.BrokerGroup) brokerRow {
	row := brokerRow{BrokerGroup: g, Condition: v.brokerCondition(g), Topics: v.counts[g.Name].All}
	if v.State.Options().EnableControllerInNamesrv {
		row.elected = v.State.Replicas(g.Name)
	}
	var last time.Time
	for l := range v.State.LivesOf(g) {
		if c := v.contact(l); c.Heard.After(last) {
			last = c.Heard
		}
		row.Changed = max(row.Changed, l.Registered)
	}
	row.Heard = v.sinceText(last)
	return row
}

func (v *visit) contact(l *fsm.Live) Contact {
	return v.Check.Contacts[fsm.Key(l.Cluster, l.Broker, l.Addr)]
}

func (v *visit) brokerCondition(g *fsm.BrokerGroup) condition {
	topics := v.counts[g.Name]
	_, problem := v.problemsOf("broker", g.Name)
	switch {
	case g.MinID() > 0:
		return condition{"bad", "no master"}
	case v.State.IsDrained(g.Name):
		return condition{cmp.Or(problem.Color, "warn"), "drained"}
	case topics.All > 0 && topics.Write == 0:
		return condition{cmp.Or(problem.Color, "warn"), "read only"}
	case problem.Color != "":
		return problem
	}
	return condition{"good", "works"}
}

type brokersData struct {
	*pager
	Rows []brokerRow
}

func (v *visit) brokers() (*content, error) {
	d := brokersData{pager: newPager(v, rowsPerPage)}
	d.Rows = v.goneRows(d.pager)
	for g := range v.State.Brokers() {
		if (d.matchesFilter(g.Name) || d.matchesFilter(g.Cluster)) && d.countRow() {
			d.Rows = append(d.Rows, v.brokerRow(g))
		}
	}
	d.finish(v)
	return &content{Title: "Brokers", Section: "/brokers", Data: d}, nil
}

type brokerData struct {
	brokerRow
	Explanation explanation // problem of the broker, with its cause; empty if there is none, or if Findings contains it
	Findings    []findings.Finding
	Views       []string // names of all address views
	Addresses   []addressRow
	Changes     []api.Event // changes of the broker group, the newest one first
	List        topicList
}

// addressRow is one registered broker address.
type addressRow struct {
	*fsm.Live
	Contact
	Ago string // time since a peer last received a request from the broker; "" if none has

	InViews map[string]string // address of the broker in each view that has one
}

func (v *visit) broker() (*content, error) {
	object := v.path("name")
	g := v.State.Broker(object)
	if g == nil {
		return v.vanishedBroker(object)
	}
	d := brokerData{brokerRow: v.brokerRow(g), Changes: v.changesOf(api.EventFilter{Broker: object, Limit: explainedEvents})}
	if d.Findings, _ = v.problemsOf("broker", g.Name); !slices.ContainsFunc(d.Findings, isExplained) {
		d.Explanation = v.explainBroker(g, d.Changes)
	}
	d.Changes = d.Changes[:min(len(d.Changes), recentChanges)]
	d.Views = v.State.ViewNames()
	for l := range v.State.LivesOf(g) {
		c := v.contact(l)
		d.Addresses = append(d.Addresses, addressRow{Live: l, Contact: c, Ago: v.sinceText(c.Heard), InViews: v.State.AddressesInViews(l, d.Views)})
	}
	d.addMissing()
	d.List = v.topicsOf(g.Name)
	return &content{Title: g.Name, Section: "/brokers", Data: d}, nil
}

// addMissing adds the brokers of the group that are not registered. Viewers need to see them, because a broker that is
// in sync can become master after its restart.
func (d *brokerData) addMissing() {
	if d.elected == nil {
		return
	}
	for _, m := range d.elected.Members {
		if !slices.ContainsFunc(d.Addresses, func(a addressRow) bool { return a.Addr == m.Addr }) {
			d.Addresses = append(d.Addresses, addressRow{Live: &fsm.Live{Addr: m.Addr, ID: m.ID}})
		}
	}
}
