package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/scaling"
	"namesrv/internal/diagnose/findings"
)

const flagAbandon = "abandon"

// retireLimits names what no request to a broker reveals.
const retireLimits = "Not checked: whether broadcasting consumers have finished, offsets that are stored outside RocketMQ,\n" +
	"messages that you want to replay later, and idle producers that send to a fixed queue."

func brokerRetireCommand() *cli.Command {
	own := []cli.Flag{
		&cli.BoolFlag{Name: flagWait, Usage: "wait until consumers have received all remaining messages"},
		&cli.StringSliceFlag{Name: flagAbandon, Usage: "accept the loss of the messages that are listed under `NAME,...`"},
		&cli.BoolFlag{Name: cliutil.FlagDryRun, Usage: "list the remaining messages, without draining the broker"},
		yesFlag(),
	}
	return &cli.Command{
		Name: "retire", Usage: "drain a broker for good, and check that no messages are left", ArgsUsage: "NAME",
		Description: "Drains the broker, and lists what is left on it: backlog, retries, delayed, timer and POP messages,\n" +
			"open transactions and dead letters. It says \"safe to stop\" and exits with 0 only if two checks, a minute\n" +
			"apart, find nothing and no write in between. It never stops or forgets the broker. --dry-run exits with 0\n" +
			"even if messages are left.\n\n" +
			"If the drain moves the keys of FIFO or ordered topics, it asks for confirmation first. Without a terminal,\n" +
			"it then changes nothing unless you pass --yes. You can interrupt and repeat the command.\n\n" +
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
			warnf(c, "no messages are listed under %s at present", cliutil.Cell(name))
		}
	}
	order := checkOrder(c, api.Operation{Action: api.ActionDrain, Name: options.Broker})
	if c.Bool(cliutil.FlagDryRun) {
		order.dryRun(c)
		return cliutil.Show(c, result, func(w io.Writer) {
			printLeftovers(w, result)
			fmt.Fprintf(w, "%s\nnothing was changed\n", retireLimits)
		})
	}
	if order.err != nil {
		return fmt.Errorf("check the effect on FIFO and ordered topics: %w", order.err)
	}
	var index uint64
	err = order.run(c, func(c *cli.Context) error {
		return cliutil.RunChange(c, func(ctx context.Context, peer *client.Client) (err error) {
			index, err = peer.Drain(ctx, options.Broker)
			return err
		})
	})
	if err != nil {
		return err
	}
	fmt.Fprintf(c.App.ErrWriter, "drained %s\n", cliutil.Cell(options.Broker))
	result.IsDrained = true
	awaitClients := func() error { return awaitWriters(c, index, &drainedBroker{Broker: options.Broker}) }
	if result, err = cfg.Watch(c.Context, options, result, awaitClients); err != nil {
		return fmt.Errorf("do not stop %s yet: %w", options.Broker, err)
	}
	if err := cliutil.Show(c, result, func(w io.Writer) { printRetirement(w, result) }); err != nil || result.IsSafe {
		return err
	}
	if !options.Wait {
		return fmt.Errorf("do not stop %s yet: repeat the command with --wait", options.Broker)
	}
	return fmt.Errorf("do not stop %s yet: consume these messages, or accept their loss with --abandon NAME", options.Broker)
}

func printLeftovers(w io.Writer, r scaling.Retirement) {
	var rows [][]string
	for _, l := range r.Left {
		rows = append(rows, []string{string(l.Kind), strconv.FormatInt(l.Count, 10), l.Name, l.Text})
	}
	if len(rows) > 0 {
		cliutil.PrintColumns(w, []string{"LEFT", "COUNT", "NAME", "DESCRIPTION"}, rows)
	} else if !r.IsSafe {
		fmt.Fprintln(w, "found no remaining messages")
	}
	for _, l := range r.Abandoned {
		fmt.Fprintf(w, "abandoned %s: %d\n", cliutil.Cell(l.Text), l.Count)
	}
	if r.IsWritten {
		fmt.Fprintf(w, "%s is still being written to\n", cliutil.Cell(r.Broker))
	}
}

func printRetirement(w io.Writer, r scaling.Retirement) {
	printLeftovers(w, r)
	if r.IsSafe {
		fmt.Fprintf(w, "safe to stop %s: two checks found no remaining messages and no write\n", cliutil.Cell(r.Broker))
	}
	fmt.Fprintln(w, retireLimits)
	if r.IsSafe {
		fmt.Fprintf(w, "Next, stop its slaves and its master with \"mqshutdown broker\" or SIGTERM, and then run:\n  %s\n",
			findings.Command("namesrv broker forget", r.Broker))
	}
}
