package web

import (
	"slices"

	"namesrv/admin/api"
)

// formerPeer returns the page of a peer that is not a member, with its events. The history links to such peers.
func (v *pageRequest) formerPeer(id string) (*pageContent, error) {
	changes := slices.Collect(where(v.source.AllEvents(api.EventFilter{}), func(e api.Event) bool { return e.Member == id }))
	d := notFoundData{Section: "peers", Text: "The cluster has no member with this name.", Changes: v.recent(changes)}
	switch {
	case len(v.Check.Peers) == 0:
		d.Text = "The peer that serves this page knows no members of a cluster."
	case len(changes) > 0:
		d.Text = "This peer is no longer a member of the cluster."
	}
	return d.page(id)
}
