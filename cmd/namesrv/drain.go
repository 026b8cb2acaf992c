package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
)

const flagWait = "wait"

const (
	// drainTimeout is how long "broker drain --wait" waits at most. Most clients ask for new routes every 30 s, but
	// some only after five minutes.
	drainTimeout = 10 * time.Minute
	// sendTime is how long a client can still be sending a message to the drained broker after it has received a new
	// route. It is the default timeout of RocketMQ clients.
	sendTime = 3 * time.Second
)

func brokerDrainCommand() *cli.Command {
	return &cli.Command{
		Name: "drain", Usage: "stop new messages to a broker before maintenance", ArgsUsage: "NAME",
		Description: "Producers write to other brokers, and consumers continue to read from this one. This lasts until undrain, also when the\n" +
			"broker restarts or gets new topics. In the meantime, nobody can write to topics that no other broker has. Static\n" +
			"topics ignore permissions and are still written.\n\n" +
			"With --wait, the command returns when every client has a new route, so that no message goes to the broker any more.\n" +
			"Usual clients ask for routes every 30 s. If a client has stopped asking, this takes up to five minutes.\n\n" +
			"Example:\n  namesrv broker drain broker-a --wait",
		Flags:  clientFlags(&cli.BoolFlag{Name: flagWait, Usage: "wait until no client sends messages to the broker"}),
		Action: brokerDrain,
	}
}

// drainedBroker is the output of "namesrv broker drain" with -o json.
type drainedBroker struct {
	Broker  string   `json:"broker"`
	Clients int      `json:"clients"`
	Seconds int      `json:"seconds"`
	Unsure  []string `json:"unsure_peers"`
}

func brokerDrain(c *cli.Context) error {
	args := c.Args().Slice()
	var index uint64
	err := runChange(c, func(ctx context.Context, client *client.Client) (err error) {
		index, err = client.Drain(ctx, args[0])
		return suggestList(err, "namesrv broker list")
	})
	if err != nil {
		return err
	}
	result := drainedBroker{Broker: args[0], Unsure: []string{}}
	if c.Bool(flagWait) {
		if err := awaitWriters(c, index, &result); err != nil {
			return err
		}
	}
	return show(c, result, func(w io.Writer) { drainOutcome(w, result, c.Bool(flagWait)) })
}

func drainOutcome(w io.Writer, result drainedBroker, waited bool) {
	if !waited {
		fmt.Fprintf(w, "drained %s: clients notice it when they next ask for routes, usually within 30 s\n", cell(result.Broker))
		return
	}
	if len(result.Unsure) > 0 {
		fmt.Fprintf(w, "%s may not know all clients, so the command has waited until these had asked again\n", cell(strings.Join(result.Unsure, ", ")))
	}
	fmt.Fprintf(w, "safe to stop %s: %d of %d clients, %d s\n", cell(result.Broker), result.Clients, result.Clients, result.Seconds)
}

// drainWatch decides when a drained broker can be stopped.
type drainWatch struct {
	unsure []string  // peers that possibly do not know all their clients
	sure   time.Time // time by which most clients of these peers have asked for new routes
}

// isSafe reports whether a drained broker can be stopped because clients no longer send messages to it. This requires
// that all known clients have asked for new routes. If a peer possibly does not know all its clients, for example after
// a restart, api.PollInterval must also have passed. Most clients ask for new routes within this time.
func (d *drainWatch) isSafe(w api.Writers, now time.Time) bool {
	if !slices.Equal(w.Unsure, d.unsure) {
		d.unsure, d.sure = w.Unsure, now.Add(api.PollInterval)
	}
	return w.Writers == 0 && (len(d.unsure) == 0 || !now.Before(d.sure))
}

// awaitWriters waits until a drained broker can be stopped because clients no longer send messages to it. It returns an
// error if this takes longer than drainTimeout.
func awaitWriters(c *cli.Context, index uint64, result *drainedBroker) error {
	progress := newProgress(c.App.ErrWriter)
	defer progress.end()
	begin, seen, last := time.Now(), drainWatch{}, api.Writers{}
	for done := false; !done; {
		err := runChange(c, func(ctx context.Context, client *client.Client) error {
			now, err := client.Writers(ctx, result.Broker, index)
			if err != nil {
				return err
			}
			last, done = now, seen.isSafe(now, time.Now())
			progress.say("%d of %d clients have a new route", now.Clients-now.Writers, now.Clients)
			return nil
		})
		if err != nil {
			progress.say("%v", err) // a temporary error, for example during a change of leadership
		}
		if time.Since(begin) > drainTimeout {
			return &exitError{exitTimeout, fmt.Errorf("%s is drained, but %d clients, such as %s, may still write to it", result.Broker, last.Writers, last.Example)}
		}
		pause := progressPause
		if done {
			pause = sendTime
		}
		select {
		case <-time.After(pause):
		case <-c.Context.Done():
			return advise(c.Context.Err(), true)
		}
	}
	result.Clients, result.Unsure, result.Seconds = last.Clients, last.Unsure, int(time.Since(begin).Seconds())
	return nil
}

func brokerUndrain(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker := c.Args().First()
	return map[string]string{"broker": broker}, fmt.Sprintf("undrained %s: producers write to it again", cell(broker)), client.Undrain(ctx, broker)
}
