package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/settings"
	"namesrv/internal/util/input"
	"namesrv/internal/util/terminal"
)

func configCommand() *cli.Command {
	return &cli.Command{
		Name:  "config",
		Usage: "show and change the settings of a running peer",
		Description: "Settings have the same names as in the Apache NameServer. Additional settings, such as the\n" +
			"limits on topics, brokers, KV entries and the event history, exist only in namesrv. See\n" +
			"docs/reference/settings.md for the full list.\n\n" +
			"Settings that are also server flags, such as addresses, take effect only after a restart. The exception\n" +
			"is logLevel, which changes immediately and keeps its new value until the next restart.\n\n" +
			"Examples:\n  namesrv config get\n  namesrv config set orderMessageEnable=true",
		Subcommands: []*cli.Command{
			{
				Name: "get", Usage: "show all of a peer's settings, or only the given ones", ArgsUsage: "[KEY...]",
				Description: "Settings with the scope \"cluster\" have the same value on every peer. AFTER RESTART shows\n" +
					"new values that take effect when the peer is restarted.\n\n" +
					"Examples:\n  namesrv config get\n  namesrv config get orderMessageEnable -o json",
				Flags: cliutil.ClientFlags(), Action: configGet,
			},
			{
				Name: "set", Usage: "change one or more settings, all or nothing", ArgsUsage: "KEY=VALUE...",
				Description: "A cluster-wide setting changes on every peer. Any other setting changes only on the peer\n" +
					"selected by --admin, which also saves it to its configuration file (-c) and keeps the previous\n" +
					"file as FILE.bak. After a restart, flags and environment variables take precedence over that\n" +
					"file.\n\n" +
					"If the file cannot be written or the cluster rejects a value, no setting is changed. If the\n" +
					"cluster does not respond in time, the cluster-wide settings may still have changed, and the error\n" +
					"message says so.\n\n" +
					"Example:\n  namesrv config set orderMessageEnable=true",
				Flags: cliutil.ClientFlags(moveKeysFlag(), yesFlag()), Action: configSet,
			},
		},
	}
}

func configGet(c *cli.Context) error {
	wanted := input.List(c.Args().Slice()...)
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		list, err := client.Settings(ctx)
		if err != nil {
			return err
		}
		if len(wanted) > 0 {
			if list, err = pick(list, wanted); err != nil {
				return err
			}
		}
		if len(wanted) == 1 && c.String(cliutil.FlagOutput) != cliutil.OutputJSON && list[0].Next != list[0].Value {
			fmt.Fprintf(c.App.ErrWriter, "%s: %s after restart\n", list[0].Name, terminal.Cell(list[0].Next))
		}
		if len(wanted) == 1 && c.String(cliutil.FlagOutput) != cliutil.OutputJSON && list[0].NoEffect {
			fmt.Fprintf(c.App.ErrWriter, "%s %s\n", list[0].Name, hasNoEffect)
		}
		return cliutil.Show(c, list, func(w io.Writer) { settingsTable(w, list, len(wanted) == 1) })
	})
}

const hasNoEffect = "has no effect here: only the Apache NameServer uses it"

// pick returns the settings with the wanted names, in the order of these names.
func pick(list []api.Setting, wanted []string) ([]api.Setting, error) {
	var picked []api.Setting
	for _, name := range wanted {
		at := slices.IndexFunc(list, func(s api.Setting) bool { return s.Name == name })
		switch key, known := settings.Lookup(name); {
		case at >= 0:
			picked = append(picked, list[at])
		case key.NoEffect:
			picked = append(picked, api.Setting{Name: name, NoEffect: true})
		case known && !key.Secret:
			return nil, fmt.Errorf("%s is not set on this peer; see docs/reference/settings.md for its default", name)
		default:
			names := make([]string, len(list))
			for i, s := range list {
				names[i] = s.Name
			}
			return nil, fmt.Errorf("setting %s is unknown or secret; see: namesrv config get%s",
				terminal.Cell(name), cliutil.DidYouMean(settings.Closest(name, names)))
		}
	}
	return picked, nil
}

func settingsTable(w io.Writer, list []api.Setting, valueOnly bool) {
	if valueOnly {
		fmt.Fprintln(w, list[0].Value)
		return
	}
	heading, rows := []string{"SETTING", "VALUE", "SCOPE", "AFTER RESTART"}, make([][]string, len(list))
	for i, s := range list {
		rows[i] = []string{s.Name, s.Value, scopeOf(s), ""}
		if s.Next != s.Value {
			rows[i][3] = s.Next
		}
	}
	if !slices.ContainsFunc(list, func(s api.Setting) bool { return s.Next != s.Value }) {
		heading, rows = cliutil.WithoutRepetition(heading, rows, "AFTER RESTART")
	}
	terminal.PrintColumns(w, heading, rows)
}

func scopeOf(s api.Setting) string {
	switch {
	case s.NoEffect:
		return "no effect"
	case s.Shared:
		return "cluster"
	}
	return "peer"
}

func configSet(c *cli.Context) error {
	if !c.Args().Present() {
		return cliutil.Usagef(c, "KEY=VALUE is missing")
	}
	changes := make(map[string]string)
	for _, arg := range c.Args().Slice() {
		name, value, ok := strings.Cut(arg, "=")
		if name = input.Trim(name); !ok || name == "" {
			return cliutil.Usagef(c, "%q is not of the form KEY=VALUE", arg)
		}
		if _, twice := changes[name]; twice {
			return cliutil.Usagef(c, "%s is given twice", name)
		}
		changes[name] = value
	}
	var change routeChange
	if value, found := changes["orderMessageEnable"]; found {
		change = previewOf(c, api.Operation{Action: api.ActionEnableOrder, Value: value})
	}
	return change.run(c, func(c *cli.Context) error { return setSettings(c, changes) })
}

func setSettings(c *cli.Context, changes map[string]string) error {
	return cliutil.RunChange(c, func(ctx context.Context, client *client.Client) error {
		if err := client.SetSettings(ctx, changes); err != nil {
			return err
		}
		all, err := client.Settings(ctx)
		if err != nil {
			return fmt.Errorf("the settings were changed, but could not be read back: %w", err)
		}
		changed, err := pick(all, slices.Sorted(maps.Keys(changes)))
		if err != nil {
			return err
		}
		return cliutil.Show(c, changed, func(w io.Writer) { changedTable(w, changed) })
	})
}

// keepHint says how to start a server so that it keeps changed settings after a restart.
const keepHint = "To keep this peer's settings after a restart, start it with -c FILE, and remove any flags,\n" +
	"environment variables or lines in FILE (such as listen=) that override them.\n"

// changedTable prints the new values of changed settings. If one of them applies to a single peer, it also prints
// keepHint. Settings of the whole cluster need no hint, because a restart never resets them.
func changedTable(w io.Writer, changed []api.Setting) {
	for _, s := range changed {
		if s.NoEffect {
			fmt.Fprintln(w, s.Name, hasNoEffect)
			continue
		}
		fmt.Fprintf(w, "%s is %s", s.Name, terminal.Cell(s.Value))
		if s.Next != s.Value {
			fmt.Fprintf(w, " and will be %s after restart", terminal.Cell(s.Next))
		}
		fmt.Fprintln(w)
	}
	if slices.ContainsFunc(changed, func(s api.Setting) bool { return !s.Shared && !s.NoEffect && s.Name != settings.LogLevel }) {
		fmt.Fprint(w, keepHint)
	}
}
