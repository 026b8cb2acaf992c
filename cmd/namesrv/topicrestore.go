package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
)

const flagForget = "forget"

// restoreTopicsTimeout is the default of the flag --timeout for "namesrv topic restore". A server can take ten seconds
// to answer, because it first creates topics on the broker.
const restoreTopicsTimeout = 20 * time.Second

func topicRestoreCommand() *cli.Command {
	return &cli.Command{
		Name: "restore", Usage: "create the topics that a broker has lost", ArgsUsage: "BROKER",
		Description: "Use this for a broker that came back with an empty disk; namesrv doctor finds it. The name server remembers the topics\n" +
			"that the broker had before. This command creates them on the master of BROKER, with the same queues and permissions.\n" +
			"It cannot restore messages and consumer offsets, or attributes such as message.type.\n" +
			"If the broker requires client certificates, the name servers need tls.client.certPath and tls.client.keyPath.\n\n" +
			"If the topics were deleted on purpose, or if the broker does not return, --forget makes the name server forget them.\n" +
			"namesrv doctor then no longer says that the broker is gone.\n\n" +
			"Examples:\n  namesrv topic restore broker-a\n  namesrv topic restore broker-a --forget",
		Flags:  clientFlagsWithin(restoreTopicsTimeout, &cli.BoolFlag{Name: flagForget, Usage: "create no topics, and forget which ones the broker has lost"}),
		Action: topicRestore,
	}
}

// restoredTopics is the output of "namesrv topic restore" with -o json.
type restoredTopics struct {
	Broker    string `json:"broker"`
	Created   int    `json:"created"`
	Forgotten int    `json:"forgotten"`
}

func topicRestore(c *cli.Context) error {
	args := c.Args().Slice()
	result := restoredTopics{Broker: args[0]}
	var err error
	if c.Bool(flagForget) {
		err = runChange(c, func(ctx context.Context, client *client.Client) error {
			result.Forgotten, err = client.ForgetLostTopics(ctx, args[0])
			return suggestList(err, "namesrv broker list")
		})
	} else {
		result.Created, err = restoreAll(c, args[0])
	}
	if err != nil {
		return err
	}
	return show(c, result, func(w io.Writer) {
		switch {
		case c.Bool(flagForget):
			fmt.Fprintf(w, "forgot %s of %s\n", quantity(result.Forgotten, "lost topic", "lost topics"), cell(args[0]))
		case result.Created == 0:
			fmt.Fprintf(w, "%s has lost no topics: nothing was changed\n", cell(args[0]))
		default:
			fmt.Fprintf(w, "created %s on %s\n", quantity(result.Created, "topic", "topics"), cell(args[0]))
		}
	})
}

// restoreAll creates the topics that a broker had registered before its master restarted, but has not registered since
// then. One request to the server creates only some of them, so restoreAll sends requests until none are left.
func restoreAll(c *cli.Context, broker string) (created int, err error) {
	progress := newProgress(c.App.ErrWriter)
	defer progress.end()
	for left := 1; left > 0 && err == nil; {
		err = runChange(c, func(ctx context.Context, client *client.Client) error {
			done, err := client.RestoreTopics(ctx, broker)
			created, left = created+done.Created, done.Left
			return suggestList(err, "namesrv broker list")
		})
		progress.say("%s created, %d left", quantity(created, "topic", "topics"), left)
	}
	return created, err
}
