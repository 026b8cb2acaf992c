package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/access"
	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/files"
	"namesrv/internal/visible"
)

const flagMode = "mode"

func accessCommand() *cli.Command {
	return &cli.Command{
		Name: "access", Usage: "decide who may use the client port",
		Description: "A policy gives the roles read, broker and admin to networks, listeners, certificates and keys. Without a policy,\n" +
			"everybody has every role. See docs/access.md.\n\nExample:\n  namesrv access show",
		Subcommands: []*cli.Command{
			{
				Name: "suggest", Usage: "print a policy that fits the brokers and admin tools that the peers have seen",
				Description: "The peers watch from their start. Comments in the policy say for how long, and what you should check.\n\n" +
					"Example:\n  namesrv access suggest > policy.yaml",
				Flags:  clientFlags(&cli.StringFlag{Name: flagMode, Value: string(access.Report), Usage: "`MODE` of the policy: report or enforce"}),
				Action: printAction(runQuery, suggestPolicy, func(w io.Writer, s access.Suggestion) { fmt.Fprint(w, s.Policy) }),
			},
			{
				Name: "apply", Usage: "replace the policy of the cluster", ArgsUsage: "FILE",
				Description: "The policy takes effect without a restart, also for open connections. The command refuses a policy that would lock out\n" +
					"a registered broker, or that names a key or listener which a peer lacks. FILE - is the standard input.\n\n" +
					"Example:\n  namesrv access apply policy.yaml",
				Flags:  clientFlags(&cli.BoolFlag{Name: flagForce, Usage: "apply the policy even if it locks out brokers"}),
				Action: applyPolicy,
			},
			{
				Name: "show", Usage: "print the policy, and the callers that it refuses",
				Description: "The refusals are YAML comments, so you can edit the output and apply it.\n\nExample:\n  namesrv access show",
				Flags:       clientFlags(), Action: listAction((*client.Client).Access, accessText),
			},
			accessTestCommand(),
			{
				Name: "off", Usage: "remove the policy, so that everybody has every role",
				Description: "The flag --changes-from of each peer still applies.\n\nExample:\n  namesrv access off",
				Flags:       clientFlags(),
				Action: changeAction("", func(ctx context.Context, client *client.Client, _ *cli.Context) (any, string, error) {
					return map[string]string{"policy": ""}, "there is no access policy now: everybody has every role", client.RemovePolicy(ctx)
				}),
			},
			accessKeyCommand(),
		},
	}
}

func suggestPolicy(ctx context.Context, client *client.Client, c *cli.Context) (access.Suggestion, error) {
	mode := access.Mode(c.String(flagMode))
	if mode != access.Report && mode != access.Enforce {
		return access.Suggestion{}, usagef(c, "--mode %q: use report or enforce", mode)
	}
	o, err := client.Access(ctx)
	return access.Suggest(o, mode), err
}

// readPolicy reads and checks the file that is the first argument.
func readPolicy(c *cli.Context) (string, *access.Policy, error) {
	var text []byte
	var err error
	name := c.Args().First()
	if name == "-" {
		name = "standard input"
		text, err = io.ReadAll(io.LimitReader(c.App.Reader, access.MaxPolicyBytes+1))
	} else {
		text, err = files.Read(name, access.MaxPolicyBytes)
	}
	if err != nil {
		return "", nil, err
	}
	policy, err := access.Parse(string(text))
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w; nothing was changed", name, err)
	}
	return string(text), policy, nil
}

func applyPolicy(c *cli.Context) error {
	text, policy, err := readPolicy(c)
	if err != nil {
		return err
	}
	apply := func(ctx context.Context, client *client.Client, c *cli.Context) (api.AppliedPolicy, error) {
		return client.ApplyPolicy(ctx, text, c.Bool(flagForce))
	}
	return printAction(runChange, apply, func(w io.Writer, applied api.AppliedPolicy) {
		printLines(w, "warning: ", applied.Warnings...)
		fmt.Fprintf(w, "applied %s in the mode %s\n", quantity(len(policy.Allow), "rule", "rules"), policy.Mode)
		if policy.Mode == access.Report {
			fmt.Fprintln(w, "Nobody is refused yet. When namesrv access show lists no caller that you need, apply the policy with mode: enforce")
		}
	})(c)
}

// printLines prints texts that can contain names from requests, each on one line after a prefix.
func printLines(w io.Writer, prefix string, lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(w, prefix+visible.Text(line))
	}
}

// refusalHeading separates the policy from the refusals in the output of "namesrv access show".
const refusalHeading = "# ---- seen by the peers; not part of the policy ----"

func accessText(w io.Writer, o access.Overview) {
	if o.Policy == "" {
		printLines(w, "# ", "There is no policy, so everybody has every role. To write one, begin with: namesrv access suggest")
	} else {
		policy, _, _ := strings.Cut(o.Policy, refusalHeading) // the operator may have applied an earlier output
		fmt.Fprintln(w, strings.TrimRight(policy, "\n"))
	}
	fmt.Fprintf(w, "\n%s\n", refusalHeading)
	for _, p := range o.Peers {
		if !p.Answered {
			printLines(w, "# ", p.ID+" does not answer.")
			continue
		}
		printLines(w, "# ", fmt.Sprintf("%s has watched for %s. Callers that lack a role: %d", p.ID, time.Duration(p.WatchedSeconds)*time.Second, len(p.Refused)))
		for _, r := range p.Refused {
			verb := "would be refused"
			if r.Enforced {
				verb = "was refused"
			}
			printLines(w, "#   ", fmt.Sprintf("%s %s (%s, last code %d at %s): %s", r.Caller, verb,
				quantity(r.Requests, "request", "requests"), r.Code, r.Last.Local().Format(time.DateTime), r.Why()))
			printLines(w, "#     ", "To let it in, "+r.Remedy())
		}
	}
}
