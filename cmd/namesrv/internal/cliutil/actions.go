package cliutil

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
)

// PrintAction returns the action of a command that prints one result of the HTTP API. The first parameter must be
// RunQuery if the command only reads data, and RunChange if the command changes something. printTable prints the result
// as a table for people.
func PrintAction[T any](queryOrChange func(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error,
	getResult func(ctx context.Context, client *client.Client, c *cli.Context) (T, error), printTable func(w io.Writer, value T)) cli.ActionFunc {
	return func(c *cli.Context) error {
		return queryOrChange(c, func(ctx context.Context, client *client.Client) error {
			value, err := getResult(ctx, client, c)
			if err != nil {
				return err
			}
			return Show(c, value, func(w io.Writer) { printTable(w, value) })
		})
	}
}

// ListAction returns the action of a command that prints the result of a method of [client.Client], such as Members.
// printTable prints this result as a table for people.
func ListAction[T any](get func(client *client.Client, ctx context.Context) (T, error), printTable func(w io.Writer, value T)) cli.ActionFunc {
	return PrintAction(RunQuery, func(ctx context.Context, client *client.Client, _ *cli.Context) (T, error) { return get(client, ctx) }, printTable)
}

// ChangeAction returns the action of a command that changes something in the cluster. makeChange returns the result for
// -o json, and a sentence about the result for people. If the user names something that does not exist, such as an
// unknown topic, the error message recommends listCommand, for example "namesrv topic list".
func ChangeAction(listCommand string, makeChange func(ctx context.Context, client *client.Client, c *cli.Context) (result any, sentence string, err error)) cli.ActionFunc {
	return func(c *cli.Context) error {
		return RunChange(c, func(ctx context.Context, client *client.Client) error {
			result, sentence, err := makeChange(ctx, client, c)
			if err != nil {
				return SuggestList(err, listCommand)
			}
			return Show(c, result, func(w io.Writer) { fmt.Fprintln(w, sentence) })
		})
	}
}
