package web

import (
	"context"
	"time"

	"namesrv/admin/api"
)

type clientsData struct {
	*pager
	Topic   string // topic for which the clients have asked; "" for any
	Rows    []api.RouteClient
	LeftOut int      // number of clients that the peers do not list
	Silent  []string // node IDs of the peers that have not answered
}

func (v *visit) clients() (*content, error) {
	d, err := v.clientsOf(v.query.Get("topic"), rowsPerPage)
	return &content{Title: "Clients", Section: "/clients", Data: d}, err
}

// clientsTimeout is how long a page waits for the peers to list their clients.
const clientsTimeout = time.Second

func (v *visit) clientsOf(topic string, rows int) (*clientsData, error) {
	ctx, cancel := context.WithTimeout(v.ctx, clientsTimeout)
	defer cancel()
	list, err := v.source.Clients(ctx, topic)
	if err != nil {
		return nil, err
	}
	d := &clientsData{pager: newPager(v, rows), Topic: topic, LeftOut: list.LeftOut}
	for _, c := range list.Clients {
		if (d.matchesFilter(c.Address) || d.matchesFilter(c.Language+" "+c.Version)) && d.countRow() {
			d.Rows = append(d.Rows, c)
		}
	}
	for _, p := range list.Peers {
		if !p.Answered {
			d.Silent = append(d.Silent, p.Peer)
		}
	}
	d.finish(v)
	return d, nil
}
