package web

import (
	"maps"
	"slices"

	"namesrv/admin/api"
)

// clientData is the page of one client, with all topics that it has queried.
type clientData struct {
	*table[queriedTopic]
	Address string
	Records []api.RouteClient // one for each peer that the address has queried
	Omitted int               // number of topics that the peers have left out
	Silent  []string          // node IDs of the peers that have not responded
}

type queriedTopic struct {
	Name   string
	Health healthLabel
}

var queriedTopicTable = tableSpec[queriedTopic]{sort: "state",
	matches: func(t queriedTopic, text string) bool { return containsText(t.Name, text) },
	state:   func(t queriedTopic) healthLabel { return t.Health },
	columns: []column[queriedTopic]{
		textColumn("Topic", func(t queriedTopic) string { return t.Name }),
		stateColumn(func(t queriedTopic) healthLabel { return t.Health }),
	}}

func (v *pageRequest) client() (*pageContent, error) {
	address := v.path("name")
	list := v.source.FindClients(v.ctx, ClientFilter{Address: address})
	d, topics := clientData{Address: address, Silent: unresponsivePeers(list)}, make(map[string]bool)
	for _, c := range list.Clients {
		d.Records, d.Omitted = append(d.Records, c), max(d.Omitted, c.MoreTopics)
		for _, topic := range c.Topics {
			topics[topic] = true
		}
	}
	if len(d.Records)+len(d.Silent) == 0 {
		return nil, notFound("No peer has a record of this client. It may have reconnected from another port.")
	}
	var rows []queriedTopic
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		row := queriedTopic{topic, healthLabel{"good", "route found"}}
		if v.isUnknownTopic(topic) {
			row.Health = healthLabel{"warn", "no route"}
		} else if v.isSystemTopic(topic) {
			row.Health = healthLabel{Word: "system topic"}
		}
		rows = append(rows, row)
	}
	d.table = queriedTopicTable.of(v, slices.Values(rows))
	return &pageContent{Title: address, Section: "/clients", Data: d}, nil
}
