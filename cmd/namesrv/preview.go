package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

const flagMoveKeys = "move-keys"

func yesFlag() cli.Flag { return &cli.BoolFlag{Name: flagYes, Usage: "skip the confirmation prompt"} }

func moveKeysFlag() cli.Flag {
	return &cli.BoolFlag{Name: flagMoveKeys, Usage: "accept that keys of FIFO and ordered topics move, but no other risk"}
}

func previewFlag() cli.Flag {
	return &cli.BoolFlag{Name: cliutil.FlagDryRun, Usage: "list the affected topics, without changing anything"}
}

// routeChange is the effect of a command on clients.
type routeChange struct {
	api.Preview
	risks []string // further warnings that only --yes accepts
	err   error    // why the preview is missing
}

// fetchPreview asks a peer for a preview. If that fails, the write that follows usually fails too, with a better error.
func fetchPreview(c *cli.Context, fetch func(context.Context, *client.Client) (api.Preview, error)) (r routeChange) {
	// RunQuery would add a warning about stale data to the error of that write.
	_ = cliutil.RunChange(c, func(ctx context.Context, peer *client.Client) error {
		r.Preview, r.err = fetch(ctx, peer)
		return nil
	})
	return r
}

func previewOf(c *cli.Context, op api.Operation) routeChange {
	return fetchPreview(c, func(ctx context.Context, peer *client.Client) (api.Preview, error) {
		return peer.Preview(ctx, op)
	})
}

// topicLists returns all lists of the preview, for editing.
func (r *routeChange) topicLists() []*[]string {
	return []*[]string{&r.Ordered, &r.Unknown, &r.Unwritable, &r.PartlyWritable, &r.Unreadable, &r.PartlyReadable}
}

// harms returns a sentence for each way in which clients would fail.
func (r routeChange) harms(c *cli.Context) []string {
	var lines []string
	add := func(format string, topics []string) {
		if n := len(topics); n > 0 {
			lines = append(lines, fmt.Sprintf(format, terminal.Quantity(n, "topic", "topics"))+": "+listAffected(c, topics))
		}
	}
	add("producers will be unable to send to %s", r.Unwritable)
	add("some sends will fail in %s", r.PartlyWritable)
	add("consumers will be unable to read %s", r.Unreadable)
	add("consumers will be unable to read some queues of %s", r.PartlyReadable)
	return append(lines, r.risks...)
}

// listAffected names the first topics of a list, or all in a dry run.
func listAffected(c *cli.Context, topics []string) string {
	switch {
	case c.Bool(cliutil.FlagDryRun):
		return joinTopics(topics, math.MaxInt)
	case len(topics) > maxNamedTopics && hasDryRun(c):
		return joinTopics(topics, maxNamedTopics) + " (--dry-run lists them all)"
	}
	return joinTopics(topics, maxNamedTopics)
}

// listOrdered names the topics whose producers must be paused. It cuts a long list only if a dry run can
// print the rest.
func listOrdered(c *cli.Context, topics []string) string {
	canCut := hasDryRun(c) && !c.Bool(cliutil.FlagDryRun)
	if len(topics) <= maxNamedTopics || canCut {
		return listAffected(c, topics)
	}
	var lines strings.Builder
	for _, topic := range topics {
		lines.WriteString("\n  " + sanitize.Text(topic))
	}
	return lines.String()
}

func hasDryRun(c *cli.Context) bool {
	return slices.ContainsFunc(c.Command.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), cliutil.FlagDryRun) })
}

// warn names the affected topics on standard error.
func (r routeChange) warn(c *cli.Context) {
	for _, harm := range r.harms(c) {
		warnf(c, "%s", harm)
	}
	r.warnAboutKeys(c)
}

func (r routeChange) warnAboutKeys(c *cli.Context) {
	if n := len(r.Ordered); n > 0 {
		warnf(c, "this remaps sharding keys to different queues in %s: %s\n"+
			"To keep messages in order, first pause the producers until the consumers have caught up.",
			terminal.Quantity(n, "FIFO or ordered topic", "FIFO or ordered topics"), listOrdered(c, r.Ordered))
	}
	warnAboutTopics(c, "this remaps sharding keys to different queues in %s of unknown type (possibly FIFO)", r.Unknown)
}

func (r routeChange) warnIfFailed(c *cli.Context) {
	if r.err != nil {
		warnf(c, "failed to check the effect on clients: %s", sanitize.Text(r.err.Error()))
	}
}

// dryRun prints the warnings of a dry run, and returns the keys for its JSON output, or nil if the preview failed.
func (r routeChange) dryRun(c *cli.Context) *api.KeyMoves {
	r.warn(c)
	if r.warnIfFailed(c); r.err != nil {
		return nil
	}
	return &r.KeyMoves
}

// printDryRun prints the result of a command whose dry run is only this preview.
func (r routeChange) printDryRun(c *cli.Context, result any, ifHarmless string) error {
	r.warnAboutKeys(c)
	r.warnIfFailed(c)
	return cliutil.Show(c, result, func(w io.Writer) {
		fmt.Fprintf(w, "%s\nnothing was changed\n", cmp.Or(strings.Join(r.harms(c), "\n"), ifHarmless))
	})
}

// confirm names the affected topics. It returns an error unless a flag or the user accepts the effect.
func (r routeChange) confirm(c *cli.Context, question string) error {
	r.warn(c)
	isUnchecked := r.err != nil && !api.IsNotFound(r.err) // the command itself reports an unknown name
	switch {
	case c.Bool(flagYes):
		return nil
	case r.HasOutage() || len(r.risks) > 0:
		return cliutil.Confirm(c, question)
	case isUnchecked && c.Bool(flagMoveKeys):
		return fmt.Errorf("cannot check that only keys move, so nothing was changed: %w", r.err)
	case len(r.Ordered) > 0 && !c.Bool(flagMoveKeys):
		return cliutil.ConfirmWith(c, flagMoveKeys, question)
	}
	return nil
}

// run confirms the effect, and then runs the action.
func (r routeChange) run(c *cli.Context, action cli.ActionFunc) error {
	if err := r.confirm(c, "Continue?"); err != nil {
		return err
	}
	if err := action(c); err != nil {
		return err
	}
	r.warnIfFailed(c)
	return nil
}

// withPreview wraps a command whose first argument is the operation's name. valueFlag is the flag that holds the
// operation's value, or "". Commands about a broker may also have [previewFlag].
func withPreview(kind api.Action, valueFlag string, action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		op := api.Operation{Action: kind, Name: c.Args().First(), Value: c.String(valueFlag)}
		if !c.Bool(cliutil.FlagDryRun) {
			return previewOf(c, op).run(c, action)
		}
		var r routeChange
		err := cliutil.RunDryRun(c, func(ctx context.Context, peer *client.Client) (err error) {
			r.Preview, err = peer.Preview(ctx, op)
			return cliutil.SuggestList(err, "namesrv broker list")
		})
		if err != nil {
			return err
		}
		return r.printDryRun(c, r.Preview, "no send or read would start to fail")
	}
}
