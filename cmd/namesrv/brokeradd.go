package main

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/scaling"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/wait"
)

const flagLike = "like"

// broadcastWait is how long running broadcasting consumers get to take the new queues.
const broadcastWait = 2 * time.Minute

func brokerAddCommand() *cli.Command {
	own := []cli.Flag{
		&cli.StringFlag{Name: flagLike, Usage: "copy the topics and consumer groups of the broker `NAME`"},
		&cli.BoolFlag{Name: cliutil.FlagDryRun, Usage: "show what would be copied, without changing anything"},
		yesFlag(),
	}
	return &cli.Command{
		Name: "add", Usage: "give a new broker the topics and consumer groups of another", ArgsUsage: "NAME",
		Description: "Drains the new broker, copies the topics and consumer groups, and commits offset 0 for each group,\n" +
			"so that no consumer skips a message. Once the broker and its slaves have everything, it ends the drain.\n" +
			"After a failure or an interruption, the broker stays drained: repeat the command.\n\n" +
			"Before it ends the drain, it asks for confirmation if there are FIFO or ordered topics, whose keys move,\n" +
			"or broadcasting consumers, which must be running. Without a terminal, it stops there unless you pass --yes.\n\n" +
			"Run it on a machine that can reach the brokers at their registered addresses.\n\n" +
			"Example:\n  namesrv broker add broker-b --like broker-a",
		Flags:  cliutil.ClientFlags(append(own, brokerFlags()...)...),
		Action: scalingAction(brokerAdd),
	}
}

func brokerAdd(c *cli.Context, cfg *scaling.Config) error {
	options := scaling.AddOptions{Broker: c.Args().First(), Like: c.String(flagLike), IsDryRun: c.Bool(cliutil.FlagDryRun)}
	if options.Like == "" || options.Like == options.Broker {
		return cliutil.Usagef(c, "--like must name another broker, whose topics and groups are copied")
	}
	added, err := cfg.Prepare(c.Context, options)
	if err != nil {
		return err
	}
	warnAboutTopics(c, "skipped %s, because static topics and light message queues are not copied", added.Skipped)
	name := cliutil.Cell(added.Broker)
	copied := fmt.Sprintf("%s, %s and %s", cliutil.Quantity(added.Topics, "topic", "topics"),
		cliutil.Quantity(added.Groups, "consumer group", "consumer groups"), cliutil.Quantity(added.Offsets, "offset", "offsets"))
	var text string
	switch {
	case added.WasServing:
		text = fmt.Sprintf("%s already serves all topics of %s\nnothing was changed", name, cliutil.Cell(added.Like))
	case options.IsDryRun:
		warnAboutConsumers(c, added)
		orderOf(added).warn(c)
		text = fmt.Sprintf("%s would get %s\nnothing was changed", name, copied)
	default:
		if err := openToProducers(c, added); err != nil {
			return err
		}
		if wasPrepared := added.Topics+added.Groups+added.Offsets == 0; wasPrepared {
			copied = "what an earlier run has copied"
		}
		text = fmt.Sprintf("added %s with %s: producers will use it within 30 s", name, copied)
	}
	return cliutil.Show(c, added, func(w io.Writer) { fmt.Fprintln(w, text) })
}

func orderOf(added scaling.Addition) orderCheck {
	return orderCheck{Ordered: added.Ordered}
}

func warnAboutConsumers(c *cli.Context, added scaling.Addition) {
	for _, warning := range added.Warnings {
		warnf(c, "%s", sanitize.Text(warning))
	}
	if len(added.Broadcasting) > 0 {
		warnf(c, "these groups may have broadcasting consumers, which keep their own offsets: %s\n"+
			"Start all such consumers now. One that is stopped will skip the first messages of %s.",
			listOrdered(c, added.Broadcasting), cliutil.Cell(added.Broker))
	}
}

// openToProducers ends the drain of a prepared broker. It asks about ordered topics last, so that their producers need
// to pause only briefly.
func openToProducers(c *cli.Context, added scaling.Addition) error {
	name := cliutil.Cell(added.Broker)
	confirm := func(isNeeded bool, question string) error {
		if !isNeeded || c.Bool(flagYes) {
			return nil
		}
		if cliutil.Confirm(c, question) != nil {
			return fmt.Errorf("%s is ready, but stays drained until you confirm: repeat the command on a terminal, "+
				"or with --yes", name)
		}
		return nil
	}
	warnAboutConsumers(c, added)
	if err := confirm(len(added.Warnings)+len(added.Broadcasting) > 0, "Continue?"); err != nil {
		orderOf(added).warn(c) // --yes also confirms this
		return err
	}
	if len(added.Broadcasting) > 0 {
		fmt.Fprintf(c.App.ErrWriter, "waiting %v for broadcasting consumers to take the new queues\n", broadcastWait)
		if !wait.Sleep(c.Context, broadcastWait) {
			return c.Context.Err()
		}
	}
	orderOf(added).warn(c)
	if err := confirm(len(added.Ordered) > 0, fmt.Sprintf("Let producers use %s?", name)); err != nil {
		return err
	}
	return added.Finish(c.Context)
}
