package doctor

import (
	"time"

	"namesrv/cluster"
	"namesrv/findings"
	"namesrv/internal/membership"
	"namesrv/nameserver/presence"
	"namesrv/remoting/protocol"
	"namesrv/web"
)

// pagePeers returns what the web pages show about each member of the cluster. Both parameters must have the same order:
// reports[i] describes members[i].
func pagePeers(members []membership.Member, reports []findings.Peer) []web.Peer {
	peers := make([]web.Peer, len(members))
	for i, m := range members {
		peers[i] = web.Peer{Member: m, Report: reports[i]}
	}
	return peers
}

// contactsOf returns what the web pages show about the connections of each broker. The peers have reported these
// connections at the given time.
func contactsOf(connections map[string][]presence.Connection, reportedAt time.Time) map[string]web.Contact {
	contacts := make(map[string]web.Contact, len(connections))
	for key, all := range connections {
		var c web.Contact
		for _, conn := range all {
			c.Peers = append(c.Peers, cluster.NodeID(conn.Member))
			if heard := reportedAt.Add(-conn.Heard); heard.After(c.Heard) {
				c.Heard, c.Version = heard, protocol.VersionName(conn.Version)
			}
		}
		contacts[key] = c
	}
	return contacts
}
