package main

import (
	"context"
	"fmt"
	"io"

	"github.com/urfave/cli/v2"

	"namesrv/admin/client"
	"namesrv/admin/explain"
	"namesrv/cmd/namesrv/internal/kit"
	"namesrv/findings"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "find problems of the cluster and show how to fix them",
		Description: "Every peer can be asked. It looks at brokers, topics and all peers. Exit code 1 means that there are problems.\n\n" +
			"Each problem is shown with the time at which a peer first noticed it, with what it affects, and with the command\n" +
			"that fixes it. Text after # says what to do by hand.\n\n" +
			"Examples:\n  namesrv doctor\n  namesrv doctor -o json",
		Flags: kit.ClientFlags(), Action: doctor,
	}
}

func doctor(c *cli.Context) error {
	return kit.RunDiagnosis(c, func(ctx context.Context, client *client.Client) error {
		found, err := client.Findings(ctx)
		if err != nil {
			return err
		}
		if err := kit.Show(c, found, func(w io.Writer) { findingsText(w, found) }); err != nil {
			return err
		}
		if len(found) > 0 {
			return &kit.ExitError{Code: kit.ExitFailed, Err: fmt.Errorf("found %s", kit.Quantity(len(findings.Problems(found)), "problem", "problems"))}
		}
		return nil
	})
}

func findingsText(w io.Writer, found []findings.Finding) {
	if len(found) == 0 {
		fmt.Fprintln(w, "no problems found")
	}
	for _, p := range findings.Problems(found) {
		fmt.Fprintf(w, "%s\n\n", explain.Problem(p))
	}
}
