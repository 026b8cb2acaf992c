package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/diagnose/explain"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/terminal"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name:  "doctor",
		Usage: "diagnose cluster problems and show how to fix them",
		Description: "The queried peer checks all brokers, topics and peers. The exit code is 1 if there are problems, and 3 if the\n" +
			"cluster has not bootstrapped.\n\n" +
			"Each problem comes with its start time, its impact and a fix. The fix is safe to paste into a shell: manual and\n" +
			"irreversible steps are comments that begin with #.\n\n" +
			"Examples:\n  namesrv doctor\n  namesrv doctor -o json",
		Flags: cliutil.ClientFlags(), Action: doctor,
	}
}

func doctor(c *cli.Context) error {
	return cliutil.RunDiagnosis(c, func(ctx context.Context, client *client.Client) error {
		found, err := client.Findings(ctx)
		if err != nil {
			return err
		}
		if err := cliutil.Show(c, found, func(w io.Writer) { findingsText(w, found) }); err != nil {
			return err
		}
		if len(found) == 0 {
			return nil
		}
		code := cliutil.ExitFailed
		if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Rule == findings.BootstrapBlocked }) {
			code = cliutil.ExitNoLeader // like every command at a peer without a cluster
		}
		count := terminal.Quantity(findings.Count(findings.Problems(found)), "problem", "problems")
		return &cliutil.ExitError{Code: code, Err: fmt.Errorf("found %s", count)}
	})
}

// manualHint tells users of the packages where to find the pages that fixes refer to.
const manualHint = "The docs/ pages are in /usr/share/doc/namesrv, in the release archive and in the source repository."

func findingsText(w io.Writer, found []api.Finding) {
	if len(found) == 0 {
		fmt.Fprintln(w, "no problems found")
	}
	for _, p := range findings.Problems(found) {
		fmt.Fprintf(w, "%s\n\n", explain.Problem(p))
	}
	mentions := func(text string) bool {
		return slices.ContainsFunc(found, func(f api.Finding) bool { return strings.Contains(f.Fix, text) })
	}
	if mentions("mqadmin ") {
		fmt.Fprintln(w, "Run mqadmin on a host that has RocketMQ, such as a broker's.")
	}
	if mentions("docs/") {
		fmt.Fprintln(w, manualHint)
	}
}
