package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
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
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/terminal"
)

// explainedClients is the maximum number of clients that "topic explain" prints.
const explainedClients = 10

// explanation is the output of the commands "topic explain" and "broker explain".
type explanation struct {
	Conclusion string            `json:"answer"`
	Sending    *api.Usability    `json:"sending,omitempty"`
	Reading    *api.Usability    `json:"reading,omitempty"`
	State      api.BrokerState   `json:"state,omitempty"`
	Members    []api.GroupMember `json:"members,omitempty"`
	Type       string            `json:"type"` // as in api.TopicType; "" for a broker, or a topic without a route
	Ordered    bool              `json:"ordered"`
	Similar    string            `json:"similar"` // similar existing name, if the given name does not exist; otherwise ""
	Findings   []api.Finding     `json:"findings"`
	Events     []api.Event       `json:"events"`
	Clients    []api.RouteClient `json:"clients"` // programs that have asked for a topic without a route, the latest first
	Route      json.RawMessage   `json:"-"`       // left out of the JSON output, because other commands print it
	Brokers    []api.Broker      `json:"-"`
	topic      string            // "" for a broker

	hasMoreEvents bool
}

func topicExplainCommand() *cli.Command {
	return &cli.Command{
		Name: "explain", Usage: "show whether a topic is usable, and if not, why and since when", ArgsUsage: "TOPIC",
		Description: "The diagnosis is followed by the topic's route and its last 20 changes. \"namesrv events --topic\" shows older ones.\n" +
			"For a topic without a route, the command lists the clients that have queried it.\n\n" +
			"Example:\n  namesrv topic explain TopicA",
		Flags: cliutil.ClientFlags(viewFlag()), Action: cliutil.PrintAction(cliutil.RunQuery, explainTopic, explanationText),
	}
}

func brokerExplainCommand() *cli.Command {
	return &cli.Command{
		Name: "explain", Usage: "show whether a broker is usable, and if not, why and since when", ArgsUsage: "NAME",
		Description: "The diagnosis is followed by the group's members, including those that are not registered, and its\n" +
			"last 20 changes. \"namesrv events --broker\" shows older ones.\n\n" +
			"Example:\n  namesrv broker explain broker-a",
		Flags: cliutil.ClientFlags(), Action: cliutil.PrintAction(cliutil.RunQuery, explainBroker, explanationText),
	}
}

// showDiagnosis returns the output for a peer's diagnosis. The answer of an isolated peer begins with that fact.
func showDiagnosis(status api.Status, d api.Diagnosis) explanation {
	e := explanation{
		Conclusion: explain.Explanation(d.Explanation).String(), Sending: d.Sending, Reading: d.Reading,
		Type: d.Type, Ordered: d.Ordered, Similar: d.Similar, State: d.State, Members: d.Members,
		Findings: d.Findings, Events: d.Events, Clients: d.Clients, hasMoreEvents: d.MoreEvents,
	}
	if status.Alone != nil {
		e.Conclusion = explain.Isolation(status) + "\n\n" + e.Conclusion
	}
	return e
}

func explainTopic(ctx context.Context, client *client.Client, c *cli.Context) (e explanation, err error) {
	topic, view := c.Args().First(), c.String(flagView)
	d, explainErr := client.ExplainTopic(ctx, topic)
	status, err := client.Status(ctx)
	if errors.Is(explainErr, api.ErrNoLeader) && status.Alone != nil {
		return e, fmt.Errorf("this peer is isolated and has no route for %s, but other peers may have one: %w",
			shell.Word(topic), explainErr)
	}
	if err := cmp.Or(explainErr, err); err != nil {
		return e, err
	}
	e = showDiagnosis(status, d)
	e.topic = topic
	switch e.Route, err = client.RouteIn(ctx, view, topic); {
	case api.IsNotFound(err):
		return e, nil
	case err != nil || view == "":
		return e, err
	}
	gaps, err := gapsOfView(ctx, client, view, e.Route)
	e.Conclusion += gaps
	return e, err
}

func explainBroker(ctx context.Context, client *client.Client, c *cli.Context) (e explanation, err error) {
	name := c.Args().First()
	d, err := client.ExplainBroker(ctx, name)
	if err != nil {
		return e, err
	}
	status, err := client.Status(ctx)
	if err != nil {
		return e, err
	}
	all, err := client.Brokers(ctx)
	e = showDiagnosis(status, d)
	e.Brokers = slices.DeleteFunc(all, func(b api.Broker) bool { return b.Name != name })
	e.Conclusion += explain.Probes(e.Brokers)
	return e, err
}

// absentMemberTable prints the members of a group that are not registered.
func absentMemberTable(w io.Writer, members []api.GroupMember) {
	var rows [][]string
	for _, m := range members {
		if m.State == string(fleet.Registered) {
			continue
		}
		var id, inSync, left string
		if m.ControllerID != 0 {
			id, inSync = cliutil.Number(m.ControllerID), cliutil.YesNo(m.InSync)
		}
		if !m.Left.IsZero() {
			left = m.Left.Local().Format(time.DateTime)
		}
		rows = append(rows, []string{m.Address, m.Role, m.State, id, inSync, left, m.Why})
	}
	if len(rows) > 0 {
		fmt.Fprintln(w, "\nNot registered:")
		terminal.PrintColumns(w, []string{"ADDRESS", "ROLE", "STATE", "CONTROLLER ID", "IN SYNC", "LEFT", "REASON"}, rows)
	}
}

func explanationText(w io.Writer, e explanation) {
	for line := range strings.SplitSeq(e.Conclusion, "\n") {
		fmt.Fprintln(w, sanitize.Text(line))
	}
	if e.Similar != "" {
		fmt.Fprintf(w, "A similar name exists: %s\n", terminal.Cell(e.Similar))
	}
	if len(e.Clients) > 0 {
		fmt.Fprintln(w, "\nThese clients have queried it:")
		clientRows(w, e.Clients[:min(len(e.Clients), explainedClients)])
	}
	if more := len(e.Clients) - explainedClients; more > 0 {
		fmt.Fprintf(w, "and %d more; to list them all, run: namesrv client list --topic %s -o json\n",
			more, shell.Word(e.topic))
	}
	if e.Route != nil {
		fmt.Fprintf(w, "\n%s\n\n", sanitize.Text(explain.Type(api.TopicType{Type: e.Type, Ordered: e.Ordered})))
		routeTable(w, e.Route)
	}
	if len(e.Brokers) > 0 {
		fmt.Fprintln(w)
		brokerTable(w, e.Brokers)
	}
	absentMemberTable(w, e.Members)
	if len(e.Events) > 0 {
		fmt.Fprintln(w, "\nRecent changes:")
		eventsText(w, e.Events)
	}
	if e.hasMoreEvents {
		fmt.Fprintln(w, "Older changes are not shown: see namesrv events")
	}
}
