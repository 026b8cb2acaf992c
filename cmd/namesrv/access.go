package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/access"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

const flagMode = "mode"

func accessCommand() *cli.Command {
	return &cli.Command{
		Name: "access", Usage: "manage access control for the client port",
		Description: "An access policy grants the roles read, broker and admin to callers, which it identifies by\n" +
			"network, listener, certificate or key. Without a policy, every caller has every role. See docs/access.md.\n\n" +
			"Example:\n  namesrv access show",
		Subcommands: []*cli.Command{
			{
				Name: "suggest", Usage: "generate a policy from the brokers and admin tools that the peers have seen",
				Description: "Each peer records its callers from the time it starts. Comments in the generated policy\n" +
					"show how long the peers have been recording and what to review before you apply it.\n\n" +
					"Example:\n  namesrv access suggest > policy.yaml",
				Flags: cliutil.ClientFlags(&cli.StringFlag{Name: flagMode, Value: string(access.Report),
					Usage: "policy `MODE`: report or enforce"}),
				Action: cliutil.PrintAction(cliutil.RunQuery, suggestPolicy, func(w io.Writer, s access.Suggestion) { fmt.Fprint(w, s.Policy) }),
			},
			{
				Name: "apply", Usage: "replace the cluster's access policy", ArgsUsage: "FILE",
				Description: "The policy takes effect without a restart and also applies to open connections. If FILE\n" +
					"is -, the policy is read from standard input.\n\n" +
					"The command rejects a policy that would lock out a registered broker, or that refers to a key or\n" +
					"listener that is missing on any peer. It also rejects a file without rules if applying it would\n" +
					"remove the existing rules; to do that, run \"namesrv access off\". Before enforcing a policy that\n" +
					"grants nobody the read role, it asks for confirmation, or requires --yes if there is no terminal.\n\n" +
					"To start enforcing a policy, every peer needs --admin-token-file. Otherwise, any user on that peer's\n" +
					"host could remove the policy through the HTTP port.\n\n" +
					"The file can also define address views, which then replace all existing views. A file without\n" +
					"views leaves the views unchanged, and a file that contains only views leaves the rules unchanged.\n\n" +
					"Example:\n  namesrv access apply policy.yaml",
				Flags: cliutil.ClientFlags(&cli.BoolFlag{Name: flagForce,
					Usage: "apply the policy even if it locks out brokers, removes all rules, or a peer has no admin token"},
					&cli.BoolFlag{Name: flagYes, Usage: "skip the confirmation prompt"}),
				Action: applyPolicy,
			},
			{
				Name: "show", Usage: "show the access policy, the address views and the callers that the policy denies",
				Description: "Denied callers are listed as YAML comments, so you can edit the output and apply it\n" +
					"again.\n\n" +
					"Example:\n  namesrv access show",
				Flags: cliutil.ClientFlags(), Action: cliutil.ListAction((*client.Client).Access, accessText),
			},
			accessTestCommand(),
			{
				Name: "off", Usage: "disable access control by removing the policy",
				Description: "Every caller then has every role. Address views are kept, and each peer's --changes-from\n" +
					"flag still applies.\n\n" +
					"Example:\n  namesrv access off",
				Flags: cliutil.ClientFlags(),
				Action: cliutil.ChangeAction("", func(ctx context.Context, client *client.Client, _ *cli.Context) (any, string, error) {
					return map[string]string{"policy": ""}, "removed the access policy: every caller now has every role", client.RemovePolicy(ctx)
				}),
			},
			accessKeyCommand(),
			importKeysCommand(),
		},
	}
}

func suggestPolicy(ctx context.Context, client *client.Client, c *cli.Context) (access.Suggestion, error) {
	mode := access.Mode(strings.ToLower(c.String(flagMode)))
	if mode != access.Report && mode != access.Enforce {
		return access.Suggestion{}, cliutil.Usagef(c, "--mode %q: use report or enforce", mode)
	}
	o, err := client.Access(ctx)
	return access.Suggest(o, mode), err
}

// readPolicy reads and checks the file that is the first argument.
func readPolicy(c *cli.Context) (text string, file *access.File, err error) {
	name, text, err := readTextArgument(c, access.MaxPolicyBytes)
	if err != nil {
		return "", nil, err
	}
	if file, err = access.ParseFile(text); err != nil {
		return "", nil, fmt.Errorf("%s: %w; nothing was changed", name, err)
	}
	text, err = access.WithoutOddComments(text)
	return text, file, err
}

func applyPolicy(c *cli.Context) error {
	text, file, err := readPolicy(c)
	if err != nil {
		return err
	}
	if p := file.Policy; p != nil && p.Mode == access.Enforce && p.ForgetsClients() && !c.Bool(flagYes) {
		if err := cliutil.Confirm(c, "No rule grants the read role, so producers and consumers will get no routes. "+
			"Apply the policy anyway?"); err != nil {
			return err
		}
	}
	apply := func(ctx context.Context, client *client.Client, c *cli.Context) (api.AppliedPolicy, error) {
		return client.ApplyPolicy(ctx, text, c.Bool(flagForce))
	}
	return cliutil.PrintAction(cliutil.RunChange, apply, func(w io.Writer, applied api.AppliedPolicy) {
		printLines(w, "warning: ", applied.Warnings...)
		if file.HasViews {
			fmt.Fprintf(w, "applied %s\n", terminal.Quantity(len(file.Views.Names()), "view", "views"))
		}
		policy := file.Policy
		if policy == nil {
			fmt.Fprintln(w, "The file has no rules, so the access policy is unchanged.")
			return
		}
		if policy.IsOpen() {
			fmt.Fprintln(w, "applied a policy without rules: all callers are allowed")
			return
		}
		fmt.Fprintf(w, "applied %s in %s mode\n", terminal.Quantity(len(policy.Allow), "rule", "rules"), policy.Mode)
		if policy.Mode == access.Report {
			fmt.Fprintln(w, "Nobody is refused yet. Run \"namesrv access show\" to see who would "+
				"be. Once it lists no legitimate callers, set \"mode: enforce\" and apply the policy again.")
		}
	})(c)
}

// printLines prints texts that can contain names from requests, each on one line after a prefix.
func printLines(w io.Writer, prefix string, lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(w, prefix+sanitize.Text(line))
	}
}

// refusalHeading separates the policy from the refusals in the output of "namesrv access show".
const refusalHeading = "# ---- seen by the peers; not part of the policy ----"

func accessText(w io.Writer, o api.AccessOverview) {
	policy, _, _ := strings.Cut(o.Policy, refusalHeading) // the operator may have applied an earlier output
	if o.Policy == "" {
		policy = "# There is no policy, so every caller has every role. To generate one, run: namesrv access suggest"
	}
	fmt.Fprint(w, access.JoinFile(policy, o.Views))
	fmt.Fprintf(w, "\n%s\n", refusalHeading)
	for _, p := range o.Peers {
		if !p.Answered {
			printLines(w, "# ", p.ID+" did not respond.")
			continue
		}
		printLines(w, "# ", fmt.Sprintf("%s has been recording callers for %s. Callers missing a required role: %d",
			p.ID, time.Duration(p.WatchedSeconds)*time.Second, len(p.Refused)))
		for _, r := range p.Refused {
			verb := "would be refused"
			if r.Enforced {
				verb = "was refused"
			}
			printLines(w, "#   ", fmt.Sprintf("%s %s (%s, last request code %d at %s): %s", r.Caller, verb,
				terminal.Quantity(r.Requests, "request", "requests"), r.Code, r.Last.Local().Format(time.DateTime), r.Why()))
			printLines(w, "#     ", "To allow it, "+access.Remedy(r))
		}
	}
}

// callerFlags describe the caller for "namesrv access test".
var callerFlags = []string{"role", "from", "key", "certificate", "listener", "name"}

func accessTestCommand() *cli.Command {
	return &cli.Command{
		Name: "test", Usage: "check which callers a policy would deny, without applying it", ArgsUsage: "[FILE]",
		Description: "Evaluates FILE, or the cluster's current policy, as if it were in enforce mode. By default, the\n" +
			"policy is checked against the brokers and tools that the peers have seen. With --role, it is checked only\n" +
			"against the caller that the flags describe; if you also pass FILE, no server is needed.\n" +
			"If FILE is -, it is read from standard input.\n\n" +
			"The exit code is 1 if \"namesrv access apply\" would reject the policy, or if the caller does not have the\n" +
			"role.\n\n" +
			"Examples:\n" +
			"  namesrv access test policy.yaml\n" +
			"  namesrv access test --role broker --from 10.0.4.7 --key brokers --name broker-a",
		Flags: cliutil.ClientFlags(
			&cli.StringFlag{Name: "role", Usage: "`ROLE` that the caller needs: read, broker or admin"},
			&cli.StringFlag{Name: "from", Usage: "`IP` address of the caller"},
			&cli.StringFlag{Name: "key", Usage: "`NAME` of the key that the caller signs requests with"},
			&cli.StringFlag{Name: "certificate", Usage: "common `NAME` in the caller's certificate"},
			&cli.StringFlag{Name: "listener", Value: access.DefaultListener,
				Usage: "`NAME` of the listener that the caller connects to"},
			&cli.StringFlag{Name: "name", Usage: "broker `NAME` to check, with --role broker"}),
		Action: testPolicy,
	}
}

// testedPolicy is the output of "namesrv access test".
type testedPolicy struct {
	Passed bool `json:"passed"`
	Line   int  `json:"line"` // line of the rule that lets the caller in; 0 if there is none
	access.Verdict
}

func testPolicy(c *cli.Context) (err error) {
	isForCaller := slices.ContainsFunc(callerFlags, c.IsSet)
	var policy *access.Policy
	if c.Args().Present() {
		_, file, err := readPolicy(c)
		if err != nil {
			return err
		}
		policy = file.Policy
	}
	var o api.AccessOverview
	if policy == nil || !isForCaller {
		err = cliutil.RunQuery(c, func(ctx context.Context, client *client.Client) (err error) { o, err = client.Access(ctx); return err })
	}
	if err == nil && policy == nil {
		if policy = new(access.Policy); o.Policy != "" {
			policy, err = access.Parse(o.Policy)
		}
	}
	if err != nil {
		return err
	}
	policy.Mode = access.Enforce
	result, success := testedPolicy{Verdict: access.Review(policy, o)}, "no registered broker would be locked out"
	if isForCaller {
		if result, success, err = testCaller(c, policy); err != nil {
			return err
		}
	}
	result.Passed = len(result.Obstacles) == 0
	err = cliutil.Show(c, result, func(w io.Writer) {
		printLines(w, "warning: ", result.Warnings...)
		printLines(w, "", result.Obstacles...)
		if result.Passed {
			printLines(w, "", success)
		}
	})
	if err == nil && !result.Passed {
		return errors.New("the policy failed the test")
	}
	return err
}

// testCaller checks the caller that the flags describe. The second result is the sentence for a caller with the role.
func testCaller(c *cli.Context, policy *access.Policy) (testedPolicy, string, error) {
	var result testedPolicy
	s := api.Sighting{Role: api.AccessRole(strings.ToLower(c.String("role"))), Listener: c.String("listener"),
		Key: c.String("key"), Certificate: c.String("certificate")}
	if !slices.Contains([]api.AccessRole{api.RoleRead, api.RoleBroker, api.RoleAdmin}, s.Role) {
		return result, "", cliutil.Usagef(c, "--role %q: use read, broker or admin", s.Role)
	}
	if s.Role == api.RoleBroker {
		s.Broker = c.String("name")
	}
	from, err := netip.ParseAddr(c.String("from"))
	if err != nil {
		return result, "", cliutil.Usagef(c, "--from %q: specify the IP address of the caller", c.String("from"))
	}
	s.From = from.Unmap()
	if policy.IsOpen() {
		return result, "there are no rules, so every caller has every role", nil
	}
	if rule := policy.RuleFor(s.Caller, s.Role, s.Broker); rule != nil {
		result.Line = rule.Line
	} else {
		r := api.AccessRefusal{Sighting: s}
		result.Obstacles = []string{fmt.Sprintf("%s would be refused: %s. To allow it, %s", s.Caller, r.Why(), access.Remedy(r))}
	}
	return result, fmt.Sprintf("line %d grants %s to %s", result.Line, s.Missing(), s.Caller), nil
}
