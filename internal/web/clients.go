package web

import (
	"context"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/access"
)

type clientsData struct {
	*table[clientRow]
	Topic     string   // topic for which the clients have asked; "" for any
	Listeners bool     // whether some client uses a listener with a name
	LeftOut   int      // number of clients that the peers do not list
	Departed  int      // number of departed clients that are hidden
	AllLink   string   // shows them
	Silent    []string // node IDs of the peers that have not answered
}

// clientRow is a client in a list. A client that asks several peers has a row for each.
type clientRow struct {
	api.RouteClient
	Health  healthLabel
	Shown   []string // its first topics, beginning with those that have no route
	Unknown int      // number of those
	More    int      // number of its other topics
}

// maxClientTopics is the maximum number of topics in the row of a client.
const maxClientTopics = 3

func (d *clientsData) spec(size int) tableSpec[clientRow] {
	s := tableSpec[clientRow]{size: size, sort: "state", state: func(r clientRow) healthLabel { return r.Health },
		columns: []column[clientRow]{
			textColumn("Client", func(r clientRow) string { return r.Address }),
			stateColumn(func(r clientRow) healthLabel { return r.Health }),
			textColumn("SDK", func(r clientRow) string { return r.Language + " " + r.Version }),
		}}
	if size == rowsPerPage {
		s.matches = func(r clientRow, text string) bool {
			return containsText(r.Address, text) || containsText(r.Language+" "+r.Version, text) ||
				slices.ContainsFunc(r.Topics, func(topic string) bool { return containsText(topic, text) })
		}
	}
	if d.Topic == "" {
		s.columns = append(s.columns, column[clientRow]{title: "Topics"})
	}
	if d.Listeners {
		s.columns = append(s.columns, textColumn("Listener", func(r clientRow) string { return r.Listener }))
	}
	s.columns = append(s.columns, textColumn("Peer", func(r clientRow) string { return r.Peer }),
		numberColumn("Last query", func(r clientRow) int64 { return r.LastRequestMS }))
	return s
}

func (v *pageRequest) clients() (*pageContent, error) {
	d, err := v.clientsOf(v.query.Get("topic"), rowsPerPage)
	return &pageContent{Title: "Clients", Section: "/clients", Data: d}, err
}

// clientsTimeout is how long a page waits for the peers to list their clients.
const clientsTimeout = time.Second

func (v *pageRequest) clientsOf(topic string, rows int) (*clientsData, error) {
	ctx, cancel := context.WithTimeout(v.ctx, clientsTimeout)
	defer cancel()
	list, err := v.source.Clients(ctx, topic)
	if err != nil {
		return nil, err
	}
	clients := list.Clients
	if v.query.Get("departed") != "show" {
		clients = slices.DeleteFunc(slices.Clone(clients), api.RouteClient.HasDeparted)
	}
	d := &clientsData{Topic: topic, LeftOut: list.LeftOut, Departed: len(list.Clients) - len(clients),
		AllLink: v.LinkWith("departed", "show")}
	all := make([]clientRow, len(clients))
	for i, c := range clients {
		all[i] = clientRow{RouteClient: c, Health: healthLabel{Word: "disconnected"}}
		switch {
		case !c.Connected:
		case topic != "":
			all[i].Health = healthLabel{"good", "connected"}
		case slices.ContainsFunc(c.Topics, v.isUnknownTopic):
			all[i].Health = healthLabel{"warn", "route missing"}
		default:
			all[i].Health = healthLabel{"good", "routes found"}
		}
		d.Listeners = d.Listeners || c.Listener != "" && c.Listener != access.DefaultListener
	}
	d.table = d.spec(rows).of(v, slices.Values(all))
	for i, r := range d.Rows {
		shown := v.userTopicsFirst(r.Topics)
		slices.SortStableFunc(shown, func(a, b string) int { return falseFirst(v.isUnknownTopic(b), v.isUnknownTopic(a)) })
		shown = shown[:min(len(shown), maxClientTopics)]
		d.Rows[i].Shown, d.Rows[i].More = shown, len(r.Topics)-len(shown)+r.MoreTopics
		d.Rows[i].Unknown = len(slices.DeleteFunc(slices.Clone(shown), func(t string) bool { return !v.isUnknownTopic(t) }))
	}
	for _, p := range list.Peers {
		if !p.Answered {
			d.Silent = append(d.Silent, p.Peer)
		}
	}
	return d, nil
}

// isUnknownTopic reports whether a topic of the user has no route. Healthy clients ask for missing system topics, too.
func (v *pageRequest) isUnknownTopic(topic string) bool {
	return v.State.Topic(topic) == nil && !v.isSystemTopic(topic)
}
