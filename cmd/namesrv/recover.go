package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"namesrv/cluster/disk"
	"namesrv/cluster/recovery"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/advice"
	"namesrv/internal/membership"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/terminal"
	"namesrv/server"
)

const (
	flagDataDir       = "data-dir"
	flagPeerAdvertise = "peer-advertise"
	flagYes           = "yes"
	flagSkip          = "skip"
)

func recoverCommand() *cli.Command {
	return &cli.Command{
		Name:  "recover",
		Usage: "rebuild a cluster from a surviving peer after permanent loss of quorum",
		Description: "Stop the peer first. Without --yes, the command only inspects the data directory and changes\n" +
			"nothing. Run it that way on every surviving peer, and choose the peer with the highest last term. If the\n" +
			"terms are equal, choose the one with the highest last index.\n\n" +
			"Then run the command with --yes on the chosen peer. It becomes a new single-node cluster that keeps all\n" +
			"of its topics, brokers, KV entries and settings. The other peers must start with an empty data directory\n" +
			"and --bootstrap-expect 0, and join the new cluster. If the old cluster still has a leader, that cluster\n" +
			"keeps running.\n\n" +
			"If one log entry makes the peers fail on every start, use --skip to remove it. Without --yes, --skip only\n" +
			"shows the entry.\n\n" +
			"Examples:\n" +
			"  namesrv recover --data-dir /var/lib/namesrv\n" +
			"  namesrv recover --data-dir /var/lib/namesrv --yes\n" +
			"  namesrv recover --data-dir /var/lib/namesrv --skip 1234 --yes",
		Flags: append(cliutil.WithEnvironment([]cli.Flag{
			&cli.StringFlag{Name: flagDataDir, Usage: "data directory (`DIR`) of the surviving peer"},
			&cli.StringFlag{Name: flagPeerAdvertise, Usage: "`HOST:PORT` that other peers use to reach this peer",
				DefaultText: "the previous address"},
		}), &cli.StringSliceFlag{Name: flagSkip, Usage: "remove the log entry at `INDEX`; may be repeated"},
			&cli.BoolFlag{Name: flagYes, Usage: "rebuild the cluster instead of only inspecting the data directory"},
			cliutil.OutputFlag()),
		Action: recoverCluster,
	}
}

func recoverCluster(c *cli.Context) error {
	dir, advertise := strings.TrimSpace(c.String(flagDataDir)), strings.TrimSpace(c.String(flagPeerAdvertise))
	if dir == "" {
		return cliutil.Usagef(c, "--data-dir is missing")
	}
	if advertise != "" {
		address, err := hostport.Parse(advertise)
		if err == nil {
			err = address.CheckReachable()
		}
		if err != nil {
			return cliutil.Usagef(c, "--peer-advertise: %v", err)
		}
	}
	skip, err := parseIndexes(cliutil.ListOf(c, flagSkip))
	if err != nil {
		return cliutil.Usagef(c, "--skip: %v", err)
	}
	found, err := server.Recovery{DataDir: dir, Advertise: advertise, Skip: skip, OnlyLooks: !c.Bool(flagYes),
		Logger: sanitize.NewLogger(hclog.LoggerOptions{Output: c.App.ErrWriter, Level: hclog.Error})}.Run()
	if err != nil {
		return explainRecover(err)
	}
	return cliutil.Show(c, found, func(w io.Writer) { surveyTable(w, found) })
}

func explainRecover(err error) error {
	if errors.Is(err, disk.ErrInUse) {
		return fmt.Errorf("%w: stop the peer first; nothing was changed", err)
	}
	if errors.Is(err, recovery.ErrNoAddress) {
		return fmt.Errorf("%w; specify this peer's address with --peer-advertise HOST:PORT", err)
	}
	return advice.Add(err)
}

func surveyTable(w io.Writer, s recovery.Inspection) {
	rows := [][]string{
		{"data directory", s.DataDir},
		{"id", s.NodeID},
		{"member", s.MemberID},
		{"cluster", s.Cluster},
		{"members", strings.Join(s.Members, " ")},
		{"last term", cliutil.Number(s.LastTerm)},
		{"last index", cliutil.Number(s.LastIndex)},
	}
	if s.Format != disk.Format && s.NewCluster == "" {
		rows = append(rows, []string{"format", fmt.Sprintf("%d (--yes converts it to format %d)", s.Format, disk.Format)})
	}
	if s.Note != "" && s.NewCluster == "" {
		rows = append(rows, []string{"note", s.Note})
	}
	if s.Removed {
		rows = append(rows, []string{"removed", "yes: the cluster continued without this peer"})
	}
	if s.NewCluster != "" {
		rows = append(rows, []string{"new cluster", s.NewCluster})
	}
	rows = append(rows, entryRows(s.Entries)...)
	terminal.PrintColumns(w, nil, rows)
	if s.NewCluster == "" && slices.ContainsFunc(s.Entries, recovery.Entry.IsDamaged) {
		fmt.Fprint(w, "\nThis directory is damaged. Use it only if no other peer has an intact copy.\n"+
			"Writes in damaged log entries are lost, "+
			"so older values may reappear.\n"+
			"If the other peers are healthy, replace this one instead: see docs/membership.md#replace-a-peer.\n")
	}
	if s.Loss != "" {
		fmt.Fprintf(w, "\nWarning: %s.\n"+
			"This can affect KV entries, settings, permissions and master elections. Brokers register again by themselves.\n"+
			"Prefer a peer with an intact directory. Otherwise, restore a newer backup afterwards, if you have one.\n", s.Loss)
	}
	if s.NewCluster == "" {
		oldPeers := "writes that only the other peers have stored are lost.\n" +
			"The rebuilt peer gives way if the old cluster still has a leader. Otherwise, old peers that\n" +
			"contact it shut down permanently"
		if s.Removed {
			oldPeers = "this peer was removed, so you must stop the old peers yourself"
		}
		fmt.Fprintf(w, "\nNothing was changed. Compare the last term and last index on all surviving peers of this cluster.\n"+
			"Rebuild only if quorum is permanently lost: %s.\n"+
			"To rebuild the cluster from this peer, run:\n"+
			"  namesrv recover --data-dir %s%s --yes\n", oldPeers, shell.Word(s.DataDir), skipFlags(s.Entries))
		return
	}
	fmt.Fprintf(w, "\n%s is now a single-node cluster. Start it as before.\n"+
		"Unless this is a rehearsal, add each of the other peers back:\n%s.\n"+
		"Then run on %s:\n  namesrv cluster join ID PEER_ADDR\n",
		terminal.Cell(s.NodeID), membership.StartEmpty, terminal.Cell(s.NodeID))
}

func entryRows(entries []recovery.Entry) (rows [][]string) {
	for _, e := range entries {
		what := fmt.Sprintf("%s, %d bytes, term %d", e.What, e.Bytes, e.Term)
		if e.IsDamaged() {
			what = "damaged: contents unknown"
		}
		rows = append(rows, []string{"log entry " + cliutil.Number(e.Index), what})
		if e.Problem != "" {
			rows = append(rows, []string{"- cannot be applied", e.Problem})
		}
		if e.Skip {
			rows = append(rows, []string{"- excluded by --skip", "yes"})
		}
	}
	return rows
}

// skipFlags returns the --skip flags with which "namesrv recover" removes the given log entries.
func skipFlags(entries []recovery.Entry) string {
	var flags strings.Builder
	for _, e := range entries {
		fmt.Fprintf(&flags, " --%s %d", flagSkip, e.Index)
	}
	return flags.String()
}

// parseIndexes parses the log indexes in the values of the flag --skip.
func parseIndexes(texts []string) (list []uint64, err error) {
	for _, text := range texts {
		index, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
		if err != nil || index == 0 {
			return nil, fmt.Errorf("%q is not the index of a log entry", text)
		}
		list = append(list, index)
	}
	return list, nil
}
