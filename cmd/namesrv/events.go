package main

import (
	"context"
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
	"namesrv/internal/util/jsonout"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

// newestEvents is the maximum number of events that "namesrv events" shows without --since.
const newestEvents = 100

func eventsCommand() *cli.Command {
	return &cli.Command{
		Name:  "events",
		Usage: "show the event history: what changed, when, why and who requested it",
		Description: "The history records every change to brokers, topics, permissions, KV entries and settings, as\n" +
			"well as leader elections. It is the same on every peer. Without --since, the command shows the latest 100\n" +
			"events.\n\n" +
			"With --follow, the command keeps printing new events until you press Ctrl+C; with -o json, it prints one\n" +
			"line per event. If the peer stops or hangs, the command resumes from another peer listed in --admin.\n\n" +
			"Examples:\n  namesrv events --since 2h\n  namesrv events --topic TopicA --follow",
		Flags: cliutil.ClientFlags(
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "keep printing new events as they occur"},
			&cli.StringFlag{Name: "topic", Usage: "show only events for the topic `NAME`"},
			&cli.StringFlag{Name: "broker", Usage: "show only events for the broker `NAME`"},
			cliutil.DurationFlag("since", "show only events from the last `DURATION`, as in 30m, 2h or 7d", 0),
		),
		Action: events,
	}
}

func events(c *cli.Context) error {
	filter := api.EventFilter{Topic: c.String("topic"), Broker: c.String("broker"), Limit: newestEvents}
	if since := c.Duration("since"); since > 0 {
		filter.Since, filter.Limit = time.Now().Add(-since), 0
	}
	if c.Bool("follow") {
		return followEvents(c, filter)
	}
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		found, err := client.Events(ctx, filter)
		if err != nil {
			return err
		}
		return cliutil.Show(c, found, func(w io.Writer) {
			if len(found.Events) == 0 {
				fmt.Fprintln(w, "no changes found")
			}
			eventsText(w, found.Events)
			if found.More {
				fmt.Fprintf(w, "only the latest %d events are shown; use --since for older ones\n", newestEvents)
			}
		})
	})
}

// reconnectPause is the time between two attempts to connect again after a peer has stopped.
const reconnectPause = time.Second

// followEvents prints events until the user stops the command. If the peer stops or hangs, followEvents connects to the
// next peer that answers, and continues after the last printed event.
func followEvents(c *cli.Context, filter api.EventFilter) error {
	wasConnected := false
	for {
		hasResponded := false
		err := cliutil.RunQuery(c, func(_ context.Context, client *client.Client) error { // --timeout does not limit the whole call, because it waits for new events
			return client.FollowEvents(c.Context, filter, c.Duration(cliutil.FlagTimeout), func(found api.Events) error {
				wasConnected, hasResponded = true, true
				filter.Cluster, filter.After, filter.Limit = found.Cluster, found.Index, 0
				return printNew(c, found)
			})
		})
		switch {
		case c.Context.Err() != nil:
			return nil
		case !wasConnected, errors.Is(err, errOutput):
			return err
		case hasResponded:
			fmt.Fprintln(c.App.ErrWriter, "namesrv: warning: the peer stopped responding; reconnecting")
		}
		cliutil.PreferNextPeer(c) // a peer can answer the health check although its events hang
		select {
		case <-time.After(reconnectPause):
		case <-c.Context.Done():
		}
	}
}

// errOutput means that events cannot be printed, usually because the program that reads the output has ended.
var errOutput = errors.New("cannot write the output")

func printNew(c *cli.Context, found api.Events) error {
	if found.Reset {
		fmt.Fprintln(c.App.ErrWriter, "namesrv: warning: some events are missing because the history has been truncated")
	}
	w := &terminal.CheckedWriter{W: c.App.Writer}
	if c.String(cliutil.FlagOutput) == cliutil.OutputJSON {
		for _, e := range found.Events {
			_ = jsonout.Write(sanitize.JSON(w), e) // cliutil.CheckedWriter remembers the error
		}
	} else {
		eventsText(w, found.Events)
	}
	if w.Err != nil {
		return fmt.Errorf("%w: %w", errOutput, w.Err)
	}
	return nil
}

func eventsText(w io.Writer, events []api.Event) {
	for _, e := range events {
		what := e.Title
		if e.Detail != "" {
			what += ": " + e.Detail
		}
		fmt.Fprintf(w, "%s  %s\n%21s%s\n", e.Time.Local().Format(time.DateTime), sanitize.Text(what), "", sanitize.Text(e.Reason()))
		if topics := topicsOfEvent(e); topics != "" {
			fmt.Fprintf(w, "%21stopics: %s\n", "", topics)
		}
	}
}

// topicsOfEvent names the first of the user's topics in an event. It returns "" if that would add nothing.
func topicsOfEvent(e api.Event) string {
	names, more := e.UserTopics(5)
	isInTitle := len(names) == 1 && more == 0 && slices.Contains(strings.Fields(e.Title), names[0])
	if len(names) == 0 || isInTitle || e.IsAboutSlave() {
		return ""
	}
	return namesAndMore(names, more)
}

// namesAndMore returns a text such as "a, b and 3 more".
func namesAndMore(names []string, more int) string {
	text := sanitize.Text(strings.Join(names, ", "))
	if more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
