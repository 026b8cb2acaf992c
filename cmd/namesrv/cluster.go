package main

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/membership"
)

func clusterCommand() *cli.Command {
	return &cli.Command{
		Name:  "cluster",
		Usage: "show the peers of the cluster, add and remove peers",
		Description: "You can use any peer: it forwards to the leader what only the leader can do.\n\n" +
			"Examples:\n  namesrv cluster members\n  namesrv cluster health --admin http://ns2:9874",
		Subcommands: append([]*cli.Command{
			secretCommand(),
			{
				Name:  "members",
				Usage: "list the peers with their roles and how far they are behind",
				Description: "LAG is the number of log entries that a peer is behind. PEER and CLIENT are its addresses for other peers and for\n" +
					"clients. The table shows versions only if they differ. -o json prints more.\n\nExample:\n  namesrv cluster members -o json",
				Flags:  clientFlags(),
				Action: listAction((*client.Client).Members, memberTable),
			},
			{
				Name:        "status",
				Usage:       "show the state of one peer",
				Description: "This also works without a leader.\n\nExample:\n  namesrv cluster status --admin http://ns2:9874",
				Flags:       clientFlags(),
				Action:      listAction((*client.Client).Status, statusTable),
			},
		}, membershipCommands()...),
	}
}

func memberTable(w io.Writer, members []membership.Member) {
	rows := make([][]string, 0, len(members))
	for _, m := range members {
		lag := "" // this column stays empty if the member cannot be reached
		if m.Reachable {
			lag = number(m.Lag)
		}
		rows = append(rows, []string{m.ID, role(m), yesNo(m.Reachable), lag, m.Peer, m.Client, m.Version})
	}
	heading, rows := withoutRepetition([]string{"ID", "ROLE", "REACHABLE", "LAG", "PEER", "CLIENT", "VERSION"}, rows, "VERSION")
	printColumns(w, heading, rows)
}

func role(m membership.Member) string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	}
	return "non-voter"
}

func statusTable(w io.Writer, s api.Status) {
	leader := s.Leader
	if leader == "" {
		leader = "none"
	}
	ready := yesNo(s.Ready)
	if len(s.NotReady) > 0 {
		ready += ": " + joinLines(s.NotReady)
	}
	printColumns(w, nil, [][]string{
		{"id", s.ID},
		{"member", s.Member},
		{"cluster", s.Cluster},
		{"state", s.State},
		{"term", number(s.Term)},
		{"leader", leader},
		{"applied index", number(s.AppliedIndex)},
		{"commit index", number(s.CommitIndex)},
		{"last index", number(s.LastIndex)},
		{"voters", number(s.Voters)},
		{"last contact", lastContact(s)},
		{"log", fmt.Sprintf("%d bytes, snapshot at index %d", s.LogBytes, s.Snapshot)},
		{"topics", number(s.Topics)},
		{"brokers", fmt.Sprintf("%d addresses, %d of them connected here", s.Brokers, s.Sessions)},
		{"connections", number(s.Connections)},
		{"ready", ready},
		{"feature level", featureLevel(s)},
		{"linearizable", linearizable(s)},
		{"version", s.Version},
		{"started", s.Started.Format(time.RFC3339)},
	})
}

func lastContact(s api.Status) string {
	switch {
	case s.State == "leader":
		return "this peer leads"
	case s.LastContact < 0:
		return "never with a leader"
	}
	return fmt.Sprintf("with the leader %d ms ago", s.LastContact)
}

func linearizable(s api.Status) string {
	if s.Unconfirmed == 0 {
		return yesNo(s.Linearizable)
	}
	return fmt.Sprintf("%s; %d responses since the start came from the last known state", yesNo(s.Linearizable), s.Unconfirmed)
}

// featureLevel formats the feature level of the cluster, which is the highest version of Raft log commands that all
// voters support. If the peer that answered the command supports a higher version, the result also contains that
// version.
func featureLevel(s api.Status) string {
	if s.KnownLevel > s.FeatureLevel {
		return fmt.Sprintf("%d, %d once all voters run this version", s.FeatureLevel, s.KnownLevel)
	}
	return fmt.Sprint(s.FeatureLevel)
}
