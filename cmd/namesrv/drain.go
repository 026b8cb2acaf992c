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
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/shell"
	"namesrv/internal/util/terminal"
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
		Name: "drain", Usage: "stop producers from writing to a broker before maintenance", ArgsUsage: "NAME",
		Description: "Producers switch to other brokers, while consumers keep reading from this one. The broker stays\n" +
			"drained until you undrain it, even if it restarts or gets new topics.\n\n" +
			"Before draining, the command lists topics that have no other writable broker, static topics (whose\n" +
			"producers ignore a drain), and FIFO and ordered topics whose sharding keys will be remapped. If it finds any,\n" +
			"it asks for confirmation. Without a terminal, it then changes nothing unless you pass --yes. In scripts, prefer\n" +
			"--move-keys, which accepts the remapped keys, but still refuses a drain that makes sends fail.\n\n" +
			"With --wait, the command returns once every client of the name servers has fetched the updated routes.\n" +
			"Most clients refresh their routes every 30 s. If a client has stopped querying, the wait can take up to\n" +
			"five minutes.\n\n" +
			"--wait cannot see clients behind a RocketMQ proxy, which may keep sending for another 30 s. If you use a\n" +
			"proxy, also wait until commitLogMaxOffset in \"mqadmin brokerStatus\" has not changed for a minute.\n\n" +
			"Examples:\n  namesrv broker drain broker-a --dry-run\n  namesrv broker drain broker-a --wait",
		Flags: cliutil.ClientFlags(&cli.BoolFlag{Name: flagWait,
			Usage: "wait until all directly connected clients have fetched the updated routes"},
			previewFlag(), moveKeysFlag(), yesFlag()),
		Action: brokerDrain,
	}
}

// drainedBroker is the output of "namesrv broker drain" with -o json.
type drainedBroker struct {
	Broker  string   `json:"broker"`
	Clients int      `json:"clients"`
	Seconds int      `json:"seconds"`
	Unsure  []string `json:"unsure_peers"`
	Drained bool     `json:"drained"`
	api.DrainEffect
	KeyMoves *api.KeyMoves `json:"key_moves,omitempty"` // only with --dry-run
}

func brokerDrain(c *cli.Context) error {
	result := drainedBroker{Broker: c.Args().First()}
	if err := result.fetchEffect(c); err != nil {
		return cliutil.SuggestList(err, "namesrv broker list")
	}
	change := previewOf(c, api.Operation{Action: api.ActionDrain, Name: result.Broker})
	change.Unwritable, change.risks = nil, result.harms(c) // these also cover a broker that is already drained
	name := terminal.Cell(result.Broker)
	if c.Bool(cliutil.FlagDryRun) {
		if change.err == nil {
			result.KeyMoves = &change.KeyMoves
		}
		return change.printDryRun(c, result, fmt.Sprintf("no topic depends on %s as its only writable broker", name))
	}
	if err := change.confirm(c, fmt.Sprintf("Drain %s anyway?", name)); err != nil {
		return err
	}
	var index uint64
	err := cliutil.RunChange(c, func(ctx context.Context, client *client.Client) (err error) {
		index, err = client.Drain(ctx, result.Broker)
		return cliutil.SuggestList(err, "namesrv broker list")
	})
	if err != nil {
		return err
	}
	result.Drained = true
	change.warnIfFailed(c)
	if !c.Bool(flagWait) {
		return cliutil.Show(c, result, result.printDrained)
	}
	if err := awaitWriters(c, index, &result); err != nil {
		return err
	}
	_ = result.fetchEffect(c) // another broker may have failed in the meantime; after an error, the first response stays
	return cliutil.Show(c, result, func(w io.Writer) { result.printWaited(w, result.harms(c)) })
}

// fetchEffect asks which topics suffer from the drain. After an error, d stays as it is.
func (d *drainedBroker) fetchEffect(c *cli.Context) error {
	return cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) error {
		effect, err := client.DrainEffect(ctx, d.Broker)
		if err == nil {
			d.DrainEffect = effect
		}
		return err
	})
}

// harms returns a sentence for each kind of topic that suffers from the drain.
func (d *drainedBroker) harms(c *cli.Context) (lines []string) {
	if n := len(d.Unwritable); n > 0 {
		lines = append(lines, fmt.Sprintf("without %s, producers cannot send to %s: %s",
			terminal.Cell(d.Broker), terminal.Quantity(n, "topic", "topics"), listAffected(c, d.Unwritable)))
	}
	if n := len(d.Static); n > 0 {
		lines = append(lines, fmt.Sprintf("producers ignore the drain for %s, so sends will fail while %s is "+
			"stopped: %s",
			terminal.Quantity(n, "static topic", "static topics"), terminal.Cell(d.Broker), listAffected(c, d.Static)))
	}
	return lines
}

func (d *drainedBroker) printDrained(w io.Writer) {
	fmt.Fprintf(w, "drained %s: clients will notice at their next route refresh, usually within 30 s\n",
		terminal.Cell(d.Broker))
}

// proxyAdvice covers what --wait cannot see: a proxy is one client of the name server, but its own clients cache routes.
const proxyAdvice = "Clients behind a RocketMQ proxy can keep sending for another 30 s. If you use one, wait until\n" +
	`commitLogMaxOffset in "mqadmin brokerStatus" has not changed for a minute before you stop the broker.`

// printWaited prints the result of --wait.
func (d *drainedBroker) printWaited(w io.Writer, harms []string) {
	if len(d.Unsure) > 0 {
		fmt.Fprintf(w, "the client list on %s may be incomplete, so the command also waited "+
			"for unlisted clients to refresh their routes\n",
			terminal.Cell(strings.Join(d.Unsure, ", ")))
	}
	if len(harms) == 0 {
		fmt.Fprintf(w, "safe to restart %s: %d of %d clients updated in %d s (not counting clients behind a proxy)\n",
			terminal.Cell(d.Broker), d.Clients, d.Clients, d.Seconds)
		fmt.Fprintln(w, "These clients no longer write to it. Consumers may still have messages to read.")
		fmt.Fprintln(w, proxyAdvice)
		return
	}
	fmt.Fprintf(w, "drained %s: %d of %d clients have refreshed their routes after %d s\n",
		terminal.Cell(d.Broker), d.Clients, d.Clients, d.Seconds)
	for _, harm := range harms {
		fmt.Fprintf(w, "Warning: %s\n", harm)
	}
	fmt.Fprintln(w, proxyAdvice)
	fmt.Fprintf(w, "to end the drain, run: %s\n", shell.Command("namesrv broker undrain", d.Broker))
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
		err := cliutil.RunChange(c, func(ctx context.Context, client *client.Client) error {
			now, err := client.Writers(ctx, result.Broker, index)
			if err != nil {
				return err
			}
			last, done = now, seen.isSafe(now, time.Now())
			progress.say("%d of %d clients have refreshed their routes", now.Clients-now.Writers, now.Clients)
			return nil
		})
		if err != nil {
			progress.say("%v", err) // a temporary error, for example during a change of leadership
		}
		if last.Undrained {
			return fmt.Errorf("%s is no longer drained, so producers can write to it again; see: namesrv events",
				terminal.Cell(result.Broker))
		}
		if time.Since(begin) > drainTimeout {
			return &cliutil.ExitError{Code: cliutil.ExitTimeout, Err: fmt.Errorf("%s is drained, but %d clients, such as %s, may still write to it", result.Broker, last.Writers, last.Example)}
		}
		pause := progressPause
		if done {
			pause = sendTime
		}
		select {
		case <-time.After(pause):
		case <-c.Context.Done():
			return cliutil.Advise(c.Context.Err(), true)
		}
	}
	result.Clients, result.Unsure, result.Seconds = last.Clients, last.Unsure, int(time.Since(begin).Seconds())
	return nil
}

func brokerUndrain(ctx context.Context, client *client.Client, c *cli.Context) (any, string, error) {
	broker := c.Args().First()
	return map[string]string{"broker": broker}, fmt.Sprintf("undrained %s: producers may write to it again", terminal.Cell(broker)), client.Undrain(ctx, broker)
}
