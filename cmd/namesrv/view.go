package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm/views"
	"namesrv/internal/access"
	"namesrv/internal/util/terminal"
)

const flagView = "view"

func viewFlag() cli.Flag {
	return &cli.StringFlag{Name: flagView, Usage: "show the addresses that clients of this `VIEW` receive"}
}

func viewCommand() *cli.Command {
	return &cli.Command{
		Name: "view", Usage: "manage address views, which map broker addresses for clients in other networks",
		Description: "An address view replaces the addresses that brokers register with addresses that clients in\n" +
			"another network can reach. Clients that connect to the listener defined by --listen NAME=HOST:PORT\n" +
			"receive the broker addresses of the view NAME. See docs/views.md.\n\n" +
			"Examples:\n  namesrv view set outside 10.0.4.10:10911 mq.example.com:30911\n  namesrv view list",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "list the views with their entries and the resulting broker addresses",
				Description: "SOURCE shows where each address comes from: an entry, a pattern, or a declaration by the\n" +
					"broker itself. The source \"registered\" means that the view has no mapping for the broker, so\n" +
					"clients receive its registered address.\n\n" +
					"Example:\n  namesrv view list",
				Flags: cliutil.ClientFlags(), Action: cliutil.ListAction((*client.Client).Views, viewsText),
			},
			{
				Name: "set", Usage: "add or update an entry in a view", ArgsUsage: "VIEW REGISTERED ADDRESS",
				Description: "Clients of VIEW receive ADDRESS in place of the broker address REGISTERED. To map many\n" +
					"brokers with one entry, use a pattern: one * in the host, * as the port, or both.\n\n" +
					"To assign the view by client address, pass the word \"from\" as REGISTERED and a list of networks\n" +
					"as ADDRESS. Clients in those networks then get the view on the default listener too. The list\n" +
					"replaces any previous list.\n\n" +
					"Examples:\n" +
					"  namesrv view set outside 10.0.4.10:10911 mq.example.com:30911\n" +
					"  namesrv view set outside '*.brokers.mq.svc:10911' '*.mq.example.com:10911'\n" +
					"  namesrv view set outside from 192.168.0.0/16",
				Flags: cliutil.ClientFlags(), Action: setViewEntry,
			},
			{
				Name: "remove", Usage: "remove one entry or all entries from a view", ArgsUsage: "VIEW [REGISTERED]",
				Description: "Addresses that the brokers declare themselves are not affected.\n\n" +
					"Examples:\n" +
					"  namesrv view remove outside 10.0.4.10:10911\n" +
					"  namesrv view remove outside from\n" +
					"  namesrv view remove outside",
				Flags: cliutil.ClientFlags(), Action: cliutil.ChangeAction("namesrv view list", removeFromView),
			},
		},
	}
}

// changedView is the JSON output of "namesrv view set" and "namesrv view remove".
type changedView struct {
	View  string `json:"view"`
	Key   string `json:"key"`
	Value string `json:"value"`
}

func setViewEntry(c *cli.Context) error {
	e, err := access.ParseViewEntry(c.Args().Get(0), c.Args().Get(1), c.Args().Get(2))
	if err != nil {
		return cliutil.Usagef(c, "%v", err)
	}
	sentence := fmt.Sprintf("clients of the view %s get %s instead of %s", e.View, e.Value, terminal.Cell(e.Key))
	if e.Key == views.From {
		sentence = fmt.Sprintf("the networks of the view %s are now %s", e.View, e.Value)
	}
	return cliutil.ChangeAction("", func(ctx context.Context, client *client.Client, _ *cli.Context) (any, string, error) {
		if err := client.SetViewEntry(ctx, e.View, e.Key, e.Value); err != nil {
			return nil, "", err
		}
		all, _ := client.Views(ctx) // the change is made, and the notes are optional
		return changedView(e), sentence + notesOn(e, all), nil
	})(c)
}

// notesOn returns a line for each reason why a new entry has no effect yet.
func notesOn(e views.Entry, all []api.View) (lines string) {
	at := slices.IndexFunc(all, func(v api.View) bool { return v.Name == e.View })
	if at < 0 {
		return ""
	}
	v := all[at]
	if !v.Listener && len(v.From) == 0 {
		lines += "\nnote: the view is " + clientsOfView(v)
	}
	only := (*views.Set)(nil).With([]views.Entry{e})
	isMapped := func(b api.ViewedBroker) bool {
		_, source := only.Address(e.View, b.Registered, "")
		return source != views.FromRegistration
	}
	switch {
	case e.Key == views.From || slices.ContainsFunc(v.Brokers, isMapped):
	case slices.ContainsFunc(v.Brokers, func(b api.ViewedBroker) bool { return b.Registered == e.Value }):
		lines += "\nnote: the arguments may be swapped: " + e.Value + " is a registered address, so it should come " +
			"first"
	default:
		lines += "\nnote: the entry does not apply to any registered broker"
	}
	return lines
}

func removeFromView(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	e := changedView{View: c.Args().Get(0), Key: c.Args().Get(1)}
	what := "all entries"
	if e.Key != "" {
		what = "the entry " + terminal.Cell(e.Key)
	}
	return e, fmt.Sprintf("removed %s from the view %s", what, terminal.Cell(e.View)), client.RemoveFromView(ctx, e.View, e.Key)
}

func viewsText(w io.Writer, all []api.View) {
	if len(all) == 0 {
		fmt.Fprintln(w, "No views are defined, so all clients get the registered addresses. To add one, see: namesrv view set --help")
	}
	for i, v := range all {
		if i > 0 {
			fmt.Fprintln(w)
		}
		printLines(w, "", "View "+v.Name+", "+clientsOfView(v))
		for _, key := range slices.Sorted(maps.Keys(v.Addresses)) {
			printLines(w, "  ", key+" → "+v.Addresses[key])
		}
		var rows [][]string
		for _, b := range v.Brokers {
			rows = append(rows, []string{b.Name, cliutil.Number(b.ID), b.Registered, b.Address, b.Source})
		}
		if len(rows) > 0 {
			terminal.PrintColumns(w, []string{"BROKER", "ID", "REGISTERED", "IN THE VIEW", "SOURCE"}, rows)
		}
	}
}

func clientsOfView(v api.View) string {
	var ways []string
	if v.Listener {
		ways = append(ways, "of the listener "+v.Name)
	}
	if len(v.From) > 0 {
		ways = append(ways, "in "+strings.Join(v.From, ", "))
	}
	if ways == nil {
		return "not served by this peer: start the peer with --listen " + v.Name + "=HOST:PORT"
	}
	return "for clients " + strings.Join(ways, " and ")
}

// gapsOfView returns a line for each broker in a route that has no address in a view.
func gapsOfView(ctx context.Context, client *client.Client, view string, route json.RawMessage) (lines string, err error) {
	var r struct {
		Brokers []struct {
			Name string `json:"brokerName"`
		} `json:"brokerDatas"`
	}
	if err := json.Unmarshal(route, &r); err != nil {
		return "", err
	}
	inRoute := make(map[string]bool)
	for _, b := range r.Brokers {
		inRoute[b.Name] = true
	}
	all, err := client.Views(ctx)
	at := slices.IndexFunc(all, func(v api.View) bool { return v.Name == view })
	if at < 0 {
		return fmt.Sprintf("\nThe view %s has no addresses, so its clients get the registered ones.", view), err
	}
	for _, b := range all[at].Brokers {
		if inRoute[b.Name] && b.Source == string(views.FromRegistration) {
			lines += fmt.Sprintf("\n%s has no address in the view %s, so its clients get %s, which may be unreachable for them.",
				terminal.Cell(b.Name), view, terminal.Cell(b.Registered))
		}
	}
	return lines, nil
}
