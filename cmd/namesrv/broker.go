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
	"namesrv/cmd/namesrv/internal/kit"
)

// permissionChange is the type of the functions that change the write permission of a broker:
// (*client.Client).WipeWrite and (*client.Client).AddWrite.
type permissionChange func(client *client.Client, ctx context.Context, broker string) (int, error)

func brokerCommand() *cli.Command {
	return &cli.Command{
		Name:  "broker",
		Usage: "list and explain brokers, stop or allow writing to them, and evict wrong ones",
		Description: "Before you stop a broker for maintenance, drain it. Undrain it afterwards.\n\n" +
			"Examples:\n  namesrv broker list\n  namesrv broker drain broker-a --wait\n  namesrv broker undrain broker-a",
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "print every registered broker address",
				Description: "There is one line per address. PEERS are the peers to which the broker is connected. HEARTBEAT is the time since one\n" +
					"of them last heard from the broker, and CONNECTED how long the broker has been connected to that peer. WRITE is \"no\"\n" +
					"after wipe-write or drain.\n\n" +
					"The table leaves out the cluster, the zone, the timeout and the acting master if they are the same for all brokers.\n\n" +
					"Example:\n  namesrv broker list",
				Flags: kit.ClientFlags(), Action: kit.ListAction((*client.Client).Brokers, brokerTable),
			},
			brokerDrainCommand(),
			{
				Name: "undrain", Usage: "let producers write to a drained broker again", ArgsUsage: "NAME",
				Description: "All permissions are the same as before the broker was drained.\n\nExample:\n  namesrv broker undrain broker-a",
				Flags:       kit.ClientFlags(), Action: kit.ChangeAction("namesrv broker list", brokerUndrain),
			},
			{
				Name: "wipe-write", Usage: "take the write permission from a broker's queues", ArgsUsage: "NAME",
				Description: "Producers avoid the broker from then on, and consumers continue. Unlike drain, this ends for topics that change on the\n" +
					"broker, and has no effect on new topics.\n\nExample:\n  namesrv broker wipe-write broker-a",
				Flags: kit.ClientFlags(), Action: changePermission((*client.Client).WipeWrite),
			},
			{
				Name: "add-write", Usage: "give the write permission back", ArgsUsage: "NAME",
				Description: "All queues of the broker become readable and writable.\n\nExample:\n  namesrv broker add-write broker-a",
				Flags:       kit.ClientFlags(), Action: changePermission((*client.Client).AddWrite),
			},
			{
				Name: "evict", Usage: "remove the registration of a broker address", ArgsUsage: "ADDRESS",
				Description: "Use this if a broker runs with the name and ID of another one. The log then says \"two live addresses claim one\n" +
					"broker id\". ADDRESS is the HOST:PORT that broker list prints. The right broker returns with its next registration,\n" +
					"after 30 s by default and at most a minute.\n\n" +
					"Stop the wrong broker first, or block it with a firewall, because it can register again at any time. The same\n" +
					"line of the log names its connection.\n\n" +
					"Example:\n  namesrv broker evict 10.0.0.9:10911 --broker broker-a",
				Flags:  kit.ClientFlags(&cli.StringFlag{Name: "broker", Usage: "remove only the registration under this broker `NAME`"}),
				Action: kit.PrintAction(kit.RunChange, brokerEvict, evictedText),
			},
			brokerExplainCommand(),
		},
	}
}

func brokerTable(w io.Writer, brokers []api.Broker) {
	rows := make([][]string, 0, len(brokers))
	for _, b := range brokers {
		timeout := time.Duration(b.TimeoutMS) * time.Millisecond
		rows = append(rows, []string{b.Cluster, b.Name, kit.Number(b.ID), b.Address, b.Version, kit.Number(b.Topics), kit.YesNo(b.WriteTopics > 0),
			kit.FormatAge(b.HeartbeatMS), kit.FormatAge(b.ConnectedMS), b.Zone, kit.YesNo(b.ActingMaster), timeout.String(), strings.Join(b.Peers, ",")})
	}
	heading := []string{"CLUSTER", "BROKER", "ID", "ADDRESS", "VERSION", "TOPICS", "WRITE", "HEARTBEAT", "CONNECTED", "ZONE", "ACTING MASTER", "TIMEOUT", "PEERS"}
	heading, rows = kit.WithoutRepetition(heading, rows, "CLUSTER", "ZONE", "ACTING MASTER", "TIMEOUT")
	kit.PrintColumns(w, heading, rows)
}

func brokerEvict(ctx context.Context, client *client.Client, c *cli.Context) ([]api.Broker, error) {
	evicted, err := client.Evict(ctx, c.Args().First(), c.String("broker"))
	return evicted, kit.SuggestList(err, "namesrv broker list")
}

func evictedText(w io.Writer, evicted []api.Broker) {
	for _, b := range evicted {
		fmt.Fprintf(w, "evicted %s, which was %s with id %d in %s\n", kit.Cell(b.Address), kit.Cell(b.Name), b.ID, kit.Cell(b.Cluster))
	}
}

func changePermission(set permissionChange) cli.ActionFunc {
	return kit.ChangeAction("namesrv broker list", func(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
		broker := c.Args().First()
		count, err := set(client, ctx, broker)
		return map[string]any{"broker": broker, "count": count}, fmt.Sprintf("changed %s of %s", kit.Quantity(count, "topic", "topics"), kit.Cell(broker)), err
	})
}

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
		Flags:  kit.ClientFlags(&cli.BoolFlag{Name: flagWait, Usage: "wait until no client sends messages to the broker"}),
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
	err := kit.RunChange(c, func(ctx context.Context, client *client.Client) (err error) {
		index, err = client.Drain(ctx, args[0])
		return kit.SuggestList(err, "namesrv broker list")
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
	return kit.Show(c, result, func(w io.Writer) { drainOutcome(w, result, c.Bool(flagWait)) })
}

func drainOutcome(w io.Writer, result drainedBroker, waited bool) {
	if !waited {
		fmt.Fprintf(w, "drained %s: clients notice it when they next ask for routes, usually within 30 s\n", kit.Cell(result.Broker))
		return
	}
	if len(result.Unsure) > 0 {
		fmt.Fprintf(w, "%s may not know all clients, so the command has waited until these had asked again\n", kit.Cell(strings.Join(result.Unsure, ", ")))
	}
	fmt.Fprintf(w, "safe to stop %s: %d of %d clients, %d s\n", kit.Cell(result.Broker), result.Clients, result.Clients, result.Seconds)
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
		err := kit.RunChange(c, func(ctx context.Context, client *client.Client) error {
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
			return &kit.ExitError{Code: kit.ExitTimeout, Err: fmt.Errorf("%s is drained, but %d clients, such as %s, may still write to it", result.Broker, last.Writers, last.Example)}
		}
		pause := progressPause
		if done {
			pause = sendTime
		}
		select {
		case <-time.After(pause):
		case <-c.Context.Done():
			return kit.Advise(c.Context.Err(), true)
		}
	}
	result.Clients, result.Unsure, result.Seconds = last.Clients, last.Unsure, int(time.Since(begin).Seconds())
	return nil
}

func brokerUndrain(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker := c.Args().First()
	return map[string]string{"broker": broker}, fmt.Sprintf("undrained %s: producers write to it again", kit.Cell(broker)), client.Undrain(ctx, broker)
}
