package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/diagnose/explain"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

const flagWatch = "watch"

// watchInterval is the time between two refreshes of "namesrv status --watch".
const watchInterval = 2 * time.Second

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show peers, brokers, topics and problems at a glance",
		Description: "The first line says whether producers can send, and whether there are problems. The web UI shows the same line.\n" +
			"The exit code is 0 whenever a cluster member responds. In scripts, run \"namesrv cluster " +
			"health\" instead.\n\n" +
			"Examples:\n  namesrv status --watch\n  namesrv status --admin http://ns1:9874,http://ns2:9874",
		Flags: cliutil.ClientFlags(&cli.BoolFlag{Name: flagWatch, Aliases: []string{"w"}, Usage: "refresh every two seconds until Ctrl+C"}),
		Action: func(c *cli.Context) error {
			if c.Bool(flagWatch) {
				return watchStatus(c)
			}
			return showStatus(c)
		},
	}
}

func showStatus(c *cli.Context) error {
	return cliutil.RunDiagnosis(c, func(ctx context.Context, client *client.Client) error {
		o, err := fetchOverview(client, ctx)
		if err != nil {
			return err
		}
		return cliutil.Show(c, o, func(w io.Writer) { overviewTable(w, o) })
	})
}

// overview is the JSON output of "namesrv status".
type overview struct {
	Verdict   api.Verdict     `json:"verdict"`
	Health    api.Health      `json:"health"`
	Peers     []api.Member    `json:"peers"`
	Brokers   []api.Broker    `json:"brokers"`
	Topics    int             `json:"topics"` // number of topics with a route
	Findings  []api.Finding   `json:"findings"`
	Access    api.AccessState `json:"access"`
	Isolation *api.Isolation  `json:"alone"`

	peer, isolationText string
}

func fetchOverview(client *client.Client, ctx context.Context) (o overview, err error) {
	if o.Peers, err = client.Members(ctx); err != nil {
		return o, err
	}
	if o.Health, err = client.Health(ctx); err != nil {
		return o, err
	}
	if o.Brokers, err = client.Brokers(ctx); err != nil {
		return o, err
	}
	if o.Findings, err = client.Findings(ctx); err != nil {
		return o, err
	}
	if o.Verdict, err = client.Verdict(ctx); err != nil {
		return o, err
	}
	status, err := client.Status(ctx)
	o.peer, o.Topics, o.Access, o.Isolation, o.isolationText = status.ID, status.Topics, status.Access, status.Alone, explain.Isolation(status)
	return o, err
}

func overviewTable(w io.Writer, o overview) {
	fmt.Fprintln(w, sanitize.Text(o.Verdict.Text))
	problems := findings.Problems(o.Findings)
	at := slices.IndexFunc(problems, func(p findings.RootCause) bool { return p.Isolates(o.peer) })
	explainsHealth := func(f api.Finding) bool { return f.Rule == findings.MemberDown || f.Rule == api.RuleIsolation }
	switch {
	case at >= 0 && o.Isolation != nil:
		fmt.Fprintf(w, "\n%s\n", explain.Problem(problems[at]))
		problems = slices.Delete(problems, at, at+1)
	case o.Isolation != nil:
		fmt.Fprintln(w, o.isolationText)
	case at < 0 && !slices.ContainsFunc(o.Findings, explainsHealth):
		for _, reason := range o.Health.Reasons {
			fmt.Fprintf(w, "Warning: %s\n", sanitize.Text(reason))
		}
	}
	fmt.Fprintln(w)
	memberTable(w, o.Peers)
	fmt.Fprintln(w)
	switch users := o.Verdict.UserTopics; {
	case len(o.Brokers) == 0 && o.Isolation != nil:
		fmt.Fprintln(w, "no broker is registered")
	case len(o.Brokers) == 0:
		fmt.Fprintf(w, "no broker is registered: start brokers with namesrvAddr=%s\n", terminal.Cell(clientAddresses(o.Peers)))
	case users != nil && *users < o.Topics:
		brokerTable(w, o.Brokers)
		fmt.Fprintf(w, "\n%s, and %s: see namesrv topic list\n", terminal.Quantity(*users, "topic", "topics"), terminal.Quantity(o.Topics-*users, "system topic", "system topics"))
	default:
		brokerTable(w, o.Brokers)
		fmt.Fprintf(w, "\n%s: see namesrv topic list\n", terminal.Quantity(o.Topics, "topic", "topics"))
	}
	for _, notice := range explain.QueriedDeletions(o.Verdict.Deleted) {
		fmt.Fprintln(w, sanitize.Text(notice))
	}
	if notice := o.Access.Notice(); notice != "" && o.Isolation == nil {
		fmt.Fprintf(w, "\n%s\n", notice)
	}
	problemList(w, problems)
}

// maxProblems is how many problems "namesrv status" shows.
const maxProblems = 10

func problemList(w io.Writer, found []findings.RootCause) {
	if len(found) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s: see namesrv doctor\n", terminal.Quantity(findings.Count(found), "problem", "problems"))
	for _, f := range found[:min(len(found), maxProblems)] {
		fmt.Fprintf(w, "  %s\n", sanitize.Text(f.Title))
	}
	if len(found) > maxProblems {
		fmt.Fprintf(w, "  and %d more\n", findings.Count(found[maxProblems:]))
	}
}

// clientAddresses returns the addresses of all name servers except replicas, separated by semicolons. Brokers and clients
// need this list in their configuration.
func clientAddresses(peers []api.Member) string {
	var addresses []string
	for _, p := range peers {
		if p.Client != "" && !p.Replica {
			addresses = append(addresses, p.Client)
		}
	}
	return strings.Join(addresses, ";")
}

// watchStatus prints the status again and again until the user stops the command. An error, for example while a peer
// restarts, appears in place of the status.
func watchStatus(c *cli.Context) error {
	out, errOut, terminal := c.App.Writer, c.App.ErrWriter, terminal.IsOutput(c.App.Writer)
	defer func() { c.App.Writer, c.App.ErrWriter = out, errOut }()
	for {
		var page bytes.Buffer // write each refresh in a single call, so that the terminal does not flicker
		if terminal {
			page.WriteString("\x1b[H\x1b[2J")
			c.App.ErrWriter = &page // print warnings after clearing the terminal, which would otherwise remove them
		}
		c.App.Writer = &page
		err := showStatus(c)
		if cliutil.IsUsage(err) {
			return err
		}
		if err != nil && c.Context.Err() == nil {
			cliutil.ReportError(&page, err)
		}
		if _, err := out.Write(page.Bytes()); err != nil {
			return err
		}
		select {
		case <-c.Context.Done():
			return nil
		case <-time.After(watchInterval):
		}
	}
}
