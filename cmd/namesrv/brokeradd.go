package main

import (
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/scaling"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
	"namesrv/internal/util/wait"
)

const (
	flagLike  = "like"
	flagTopic = "topic"
)

// broadcastWait is how long running broadcasting consumers get to take the new queues.
const broadcastWait = 2 * time.Minute

func brokerAddCommand() *cli.Command {
	own := []cli.Flag{
		&cli.StringFlag{Name: flagLike, Usage: "copy the topics and consumer groups of the broker `NAME`"},
		&cli.StringSliceFlag{Name: flagTopic, Usage: "copy only these `TOPICS` and their groups, without a drain"},
		moveKeysFlag(),
		&cli.BoolFlag{Name: cliutil.FlagDryRun, Usage: "show what would be copied, without changing anything"},
		yesFlag(),
	}
	return &cli.Command{
		Name: "add", Usage: "give a broker the topics and consumer groups of another", ArgsUsage: "NAME",
		Description: "Copies the topics and consumer groups that the broker is missing, and gives each group an offset,\n" +
			"so that no consumer skips a message. Producers get the new queues once the broker and its slaves have\n" +
			"everything. Until then, a new broker is drained. One that already serves producers keeps serving its\n" +
			"other topics. After a failure or an interruption, repeat the command.\n\n" +
			"It refuses settings that would break clients. Before it admits producers, it asks for confirmation if other\n" +
			"settings differ, if there are FIFO or ordered topics, whose keys move, or broadcasting consumers, which must\n" +
			"be running. Without a terminal, it stops there unless you pass --yes.\n\n" +
			"Run it on a machine that can reach the brokers at their registered addresses.\n\n" +
			"Example:\n  namesrv broker add broker-b --like broker-a\n" +
			"  namesrv broker add broker-b --like broker-a --topic payments",
		Flags:  cliutil.ClientFlags(append(own, brokerFlags()...)...),
		Action: scalingAction(brokerAdd),
	}
}

func brokerAdd(c *cli.Context, cfg *scaling.Config) error {
	options := scaling.AddOptions{
		Broker: c.Args().First(), Like: c.String(flagLike), Topics: cliutil.ListOf(c, flagTopic),
		IsDryRun: c.Bool(cliutil.FlagDryRun),
	}
	if options.Like == "" || options.Like == options.Broker {
		return cliutil.Usagef(c, "--like must name another broker, whose topics and groups are copied")
	}
	if c.IsSet(flagTopic) && len(options.Topics) == 0 {
		return cliutil.Usagef(c, "--topic needs a name; omit it to copy all topics")
	}
	added, err := cfg.Prepare(c.Context, options)
	if err != nil {
		return err
	}
	warnAboutTopics(c, "skipped %s, because static topics and light message queues are not copied", added.Skipped)
	name := terminal.Cell(added.Broker)
	copied := fmt.Sprintf("%s, %s and %s", terminal.Quantity(added.Topics, "topic", "topics"),
		terminal.Quantity(added.Groups, "consumer group", "consumer groups"), terminal.Quantity(added.Offsets, "offset", "offsets"))
	var text string
	switch {
	case added.WasServing && len(options.Topics) > 0:
		text = fmt.Sprintf("%s already has these topics\nnothing was changed", name)
	case added.WasServing:
		text = fmt.Sprintf("%s already serves all topics of %s\nnothing was changed", name, terminal.Cell(added.Like))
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
		text = fmt.Sprintf("added %s with %s%s", name, copied, whenUsed(added))
	}
	return cliutil.Show(c, added, func(w io.Writer) { fmt.Fprintln(w, text) })
}

func whenUsed(added scaling.Addition) string {
	switch {
	case added.StaysDrained():
		return ": producers will use it once you end its drain"
	case added.OpensQueues():
		return ": producers will use it within 30 s"
	}
	return ""
}

func orderOf(added scaling.Addition) routeChange {
	return routeChange{Ordered: added.Ordered}
}

func warnAboutConsumers(c *cli.Context, added scaling.Addition) {
	for _, warning := range added.Warnings {
		warnf(c, "%s", sanitize.Text(warning))
	}
	if len(added.Broadcasting) > 0 {
		warnf(c, "these groups may have broadcasting consumers, which keep their own offsets: %s\n"+
			"Start all such consumers now. One that is stopped will skip the first messages of %s.",
			listOrdered(c, added.Broadcasting), terminal.Cell(added.Broker))
	}
}

// openToProducers lets producers use a prepared broker. It asks about ordered topics last, so that their producers need
// to pause only briefly.
func openToProducers(c *cli.Context, added scaling.Addition) error {
	name, state := terminal.Cell(added.Broker), "stays drained"
	if added.IsLive() {
		state = "producers cannot use its new queues"
	}
	confirm := func(isNeeded bool, flag, question string) error {
		if !isNeeded || c.Bool(flagYes) || c.Bool(flag) {
			return nil
		}
		if cliutil.Confirm(c, question) != nil {
			return fmt.Errorf("%s is ready, but %s until you confirm: repeat the command on a terminal, or with --%s",
				name, state, flag)
		}
		return nil
	}
	warnAboutConsumers(c, added)
	isRisky := added.OpensQueues() && len(added.Warnings)+len(added.Broadcasting) > 0
	if err := confirm(isRisky, flagYes, "Continue?"); err != nil {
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
	if err := confirm(len(added.Ordered) > 0, flagMoveKeys, fmt.Sprintf("Let producers use %s?", name)); err != nil {
		return err
	}
	return added.Finish(c.Context)
}
