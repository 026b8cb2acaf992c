package doctor

import (
	"encoding/json"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/web"
	"namesrv/remoting/protocol"
)

// pagePeers returns what the web pages show about each member of the cluster. The two lists must have the same order:
// reports[i] describes members[i].
func pagePeers(members []api.Member, reports []findings.Peer, conditions map[string]nameserver.PeerReport) []web.Peer {
	peers := make([]web.Peer, len(members))
	for i, m := range members {
		var sent reportWithTrend
		_ = json.Unmarshal(conditions[m.Member].GetReport(), &sent) // a member that has not answered has no charts
		peers[i] = web.Peer{Member: m, Report: reports[i], Trend: sent.Trend}
	}
	return peers
}

// contactsOf returns what the web pages show about the connections of each broker. The peers have reported these
// connections at the given time.
func contactsOf(connections map[string][]liveness.Connection, reportedAt time.Time) map[string]web.Contact {
	contacts := make(map[string]web.Contact, len(connections))
	for key, all := range connections {
		var c web.Contact
		for _, conn := range all {
			c.Peers = append(c.Peers, cluster.NodeID(conn.Member))
			if seen := reportedAt.Add(-conn.Seen); seen.After(c.Seen) {
				c.Seen, c.Version = seen, protocol.VersionName(conn.Version)
			}
		}
		contacts[key] = c
	}
	return contacts
}
