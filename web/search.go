package web

import (
	"net/url"
	"slices"
	"strings"

	"namesrv/findings"
)

// maxHits is the maximum number of search results of each kind.
const maxHits = 10

type searchData struct {
	Query string
	Hits  []hit
	More  bool // whether more topics than those in Hits contain the text
}

type hit struct {
	link
	Kind string
}

// search finds topics, brokers and peers by name, and brokers by address. It also finds topics and brokers that no
// longer exist, but appear in the history of changes. If the text is the complete name of a topic or broker, the
// browser gets a redirect to its page.
func (v *visit) search() (*content, error) {
	d := searchData{Query: strings.TrimSpace(v.query.Get("q"))}
	if exact := v.exactMatch(d.Query); exact != "" && v.query.Get("list") == "" {
		return &content{redirect: exact}, nil
	}
	if d.Query != "" {
		d.Hits = append(v.brokerHits(d.Query), v.peerHits(d.Query)...)
		topics := v.topicHits(d.Query)
		d.More = len(topics) > maxHits
		d.Hits = append(d.Hits, topics[:min(len(topics), maxHits)]...)
		d.Hits = append(d.Hits, v.pastHits(d.Query)...)
	}
	return &content{Title: "Search", Data: d}, nil
}

// exactMatch returns the URL path of the page about the broker or topic with the given name, or "" if there is none.
func (v *visit) exactMatch(name string) string {
	switch {
	case v.State.BrokerGroup(name) != nil:
		return linkTo("brokers", name).Path
	case v.State.Topic(name) != nil:
		return linkTo("topics", name).Path
	}
	return v.pastPath(name)
}

func (v *visit) brokerHits(query string) (hits []hit) {
	for g := range v.State.BrokerGroups() {
		found := containsText(g.Name, query)
		for _, a := range g.Addrs {
			found = found || strings.HasPrefix(a.Addr, query)
		}
		if found {
			hits = append(hits, hit{linkTo("brokers", g.Name), "broker"})
		}
		if len(hits) == maxHits {
			break
		}
	}
	return hits
}

func (v *visit) peerHits(query string) (hits []hit) {
	for _, p := range v.Check.Peers {
		if containsText(p.Member.ID, query) {
			hits = append(hits, hit{objectLink(findings.Object{Kind: "peer", Name: p.Member.ID}), "peer"})
		}
	}
	return hits
}

// topicHits returns topics whose names contain a text. The user's topics come first, and among them those that
// begin with the text. The result can have
// more than maxHits elements. The caller then shows only the first ones, and a link to all topics with this text.
func (v *visit) topicHits(query string) []hit {
	var first, others, system []hit
	for t := range v.State.Topics() {
		switch {
		case len(first) > maxHits:
			return first
		case !containsText(t.Name, query):
		case v.isSystemTopic(t.Name):
			if len(system) <= maxHits {
				system = append(system, hit{linkTo("topics", t.Name), "system topic"})
			}
		case strings.HasPrefix(t.Name, query):
			first = append(first, hit{linkTo("topics", t.Name), "topic"})
		case len(others) <= maxHits:
			others = append(others, hit{linkTo("topics", t.Name), "topic"})
		}
	}
	return slices.Concat(first, others, system)
}

// SearchPath returns the URL path of the page that lists all topics whose names contain the text that the viewer
// searches for.
func (d searchData) SearchPath() string {
	return "/topics?" + url.Values{"q": {d.Query}, "system": {"1"}}.Encode()
}
