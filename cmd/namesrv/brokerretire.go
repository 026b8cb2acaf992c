package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/provision"
	"namesrv/internal/toolkit/scaling"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/terminal"
)

const flagAbandon = "abandon"

func brokerRetireCommand() *cli.Command {
	own := []cli.Flag{
		&cli.BoolFlag{Name: flagWait, Usage: "wait until consumers have received all remaining messages, even across restarts"},
		&cli.StringSliceFlag{Name: flagAbandon, Usage: "accept the loss of the messages or settings that are listed under `NAME,...`"},
		&cli.BoolFlag{Name: cliutil.FlagDryRun, Usage: "list the remaining messages, without draining the broker"},
		moveKeysFlag(), yesFlag(),
	}
	return &cli.Command{
		Name: "retire", Usage: "drain a broker for good, and check that no messages are left", ArgsUsage: "NAME",
		Description: "Drains the broker, and lists what is left on it: backlog, retries, delayed, timer and POP messages,\n" +
			"open transactions and dead letters. It says \"safe to stop\" and exits with 0 only if two checks, a minute\n" +
			"apart, find nothing and no write in between. It never stops or forgets the broker. --dry-run exits with 0\n" +
			"even if messages are left.\n\n" +
			"It refuses to start if the remaining brokers lack a topic, group, offset or setting that the broker's\n" +
			"clients use. At the end, it names the clients that may still have the old route, and what it cannot check.\n\n" +
			"If the drain moves the keys of FIFO or ordered topics, it asks for confirmation first. Without a terminal,\n" +
			"it then changes nothing unless you pass --move-keys. You can interrupt and repeat the command.\n\n" +
			"Run it on a machine that can reach the brokers at their registered addresses.\n\n" +
			"Examples:\n  namesrv broker retire broker-a --wait\n" +
			"  namesrv broker retire broker-a --wait --abandon %DLQ%billing,orders@old-group",
		Flags:  cliutil.ClientFlags(append(own, brokerFlags()...)...),
		Action: scalingAction(brokerRetire),
	}
}

func brokerRetire(c *cli.Context, cfg *scaling.Config) error {
	options := scaling.RetireOptions{Broker: c.Args().First(), Abandon: cliutil.ListOf(c, flagAbandon), Wait: c.Bool(flagWait)}
	result, err := cfg.Inspect(c.Context, options)
	if err != nil {
		return err
	}
	for _, name := range options.Abandon {
		if !slices.ContainsFunc(result.Abandoned, func(l scaling.Leftover) bool { return l.Name == name }) {
			warnf(c, "no messages are listed under %s at present", terminal.Cell(name))
		}
	}
	change := previewOf(c, api.Operation{Action: api.ActionDrain, Name: options.Broker})
	change.Unwritable = nil // Inspect has refused those topics, or --abandon has accepted them
	if c.Bool(cliutil.FlagDryRun) {
		change.dryRun(c)
		return cliutil.Show(c, result, func(w io.Writer) {
			printLeftovers(w, result)
			printUnchecked(w, result)
			fmt.Fprintln(w, "nothing was changed")
		})
	}
	if change.err != nil {
		return fmt.Errorf("check the effect on clients: %w", change.err)
	}
	var index uint64
	err = change.run(c, func(c *cli.Context) error {
		return cliutil.RunChange(c, func(ctx context.Context, peer *client.Client) (err error) {
			index, err = peer.Drain(ctx, options.Broker)
			return err
		})
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(c.App.ErrWriter, "drained %s\n", terminal.Cell(options.Broker))
	result.IsDrained = true
	awaitClients := func() error { return awaitWriters(c, index, &drainedBroker{Broker: options.Broker}) }
	if result, err = cfg.Watch(c.Context, options, result, awaitClients); err != nil {
		return fmt.Errorf("do not stop %s yet: %w", options.Broker, err)
	}
	if err := cliutil.Show(c, result, func(w io.Writer) { printRetirement(w, result) }); err != nil || result.IsSafe {
		return err
	}
	if !options.Wait && result.CanImprove() {
		return fmt.Errorf("do not stop %s yet: repeat the command with --wait", options.Broker)
	}
	return fmt.Errorf("do not stop %s yet: consume these messages, or accept their loss with --abandon NAME", options.Broker)
}

func printLeftovers(w io.Writer, r scaling.Retirement) {
	if len(r.Left) > 0 {
		scaling.PrintLeftovers(w, r.Left, math.MaxInt)
	} else if !r.IsSafe {
		fmt.Fprintln(w, "found no remaining messages")
	}
	for _, l := range r.Abandoned {
		if l.Kind.IsMissingElsewhere() {
			fmt.Fprintf(w, "accepted that %s\n", terminal.Cell(l.Text))
		} else {
			fmt.Fprintf(w, "abandoned %s: %d\n", terminal.Cell(l.Text), l.Count)
		}
	}
	if r.IsWritten {
		fmt.Fprintf(w, "%s is still being written to\n", terminal.Cell(r.Broker))
	}
}

func printUnchecked(w io.Writer, r scaling.Retirement) {
	fmt.Fprintln(w, "Not checked:")
	for _, text := range r.Unchecked {
		fmt.Fprintf(w, "  %s\n", terminal.Cell(text))
	}
}

func printRetirement(w io.Writer, r scaling.Retirement) {
	printLeftovers(w, r)
	name := terminal.Cell(r.Broker)
	if len(r.OldRoutes) > 0 {
		fmt.Fprintf(w, "These clients have not queried a name server since the drain: %s\n"+
			"Check that they have exited, because they may still send to %s; see: namesrv client list\n",
			terminal.Cell(provision.ListNames(r.OldRoutes)), name)
	}
	if r.IsSafe {
		fmt.Fprintf(w, "safe to stop %s: two checks found no remaining messages and no write\n", name)
	}
	printUnchecked(w, r)
	if r.IsSafe {
		fmt.Fprintf(w, "Next:\n"+
			"  1. Stop its slaves and its master.\n"+
			"  2. Disable their services, or remove their containers. If a forgotten broker starts, it gets traffic at once.\n"+
			"  3. Run: %s\n", shell.Command("namesrv broker forget", r.Broker))
	}
}
