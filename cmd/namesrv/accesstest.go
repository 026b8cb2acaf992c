package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/access"
	"namesrv/admin/client"
)

// callerFlags describe the caller for "namesrv access test".
var callerFlags = []string{"role", "from", "key", "certificate", "listener", "name"}

func accessTestCommand() *cli.Command {
	return &cli.Command{
		Name: "test", Usage: "say whom a policy would refuse, without applying it", ArgsUsage: "[FILE]",
		Description: "The command checks FILE, or the policy of the cluster, as if its mode were enforce. It compares the policy with the\n" +
			"brokers and tools that the peers have seen. With --role, it checks only the caller that the flags describe; with FILE,\n" +
			"this needs no server. The exit code is 1 if apply would refuse the policy, or if the caller lacks the role.\n\n" +
			"Examples:\n  namesrv access test policy.yaml\n  namesrv access test --role broker --from 10.0.4.7 --key brokers --name broker-a",
		Flags: clientFlags(
			&cli.StringFlag{Name: "role", Usage: "`ROLE` that the caller needs: read, broker or admin"},
			&cli.StringFlag{Name: "from", Usage: "`IP` address of the caller"},
			&cli.StringFlag{Name: "key", Usage: "`NAME` of the key with which the caller signs"},
			&cli.StringFlag{Name: "certificate", Usage: "common `NAME` in the certificate of the caller"},
			&cli.StringFlag{Name: "listener", Value: access.DefaultListener, Usage: "`NAME` of the listener to which the caller connects"},
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the broker, for the role broker"}),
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
		if _, policy, err = readPolicy(c); err != nil {
			return err
		}
	}
	var o access.Overview
	if policy == nil || !isForCaller {
		err = runQuery(c, func(ctx context.Context, client *client.Client) (err error) { o, err = client.Access(ctx); return err })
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
	result, success := testedPolicy{Verdict: access.Review(policy, o)}, "the policy locks out no registered broker"
	if isForCaller {
		if result, success, err = testCaller(c, policy); err != nil {
			return err
		}
	}
	result.Passed = len(result.Obstacles) == 0
	err = show(c, result, func(w io.Writer) {
		printLines(w, "warning: ", result.Warnings...)
		printLines(w, "", result.Obstacles...)
		if result.Passed {
			printLines(w, "", success)
		}
	})
	if err == nil && !result.Passed {
		return errors.New("the policy has not passed the test")
	}
	return err
}

// testCaller checks the caller that the flags describe. The second result is the sentence for a caller with the role.
func testCaller(c *cli.Context, policy *access.Policy) (testedPolicy, string, error) {
	result := testedPolicy{Verdict: access.Verdict{Obstacles: []string{}, Warnings: []string{}}}
	s := access.Sighting{Role: access.Role(c.String("role")), Caller: access.Caller{Listener: c.String("listener"), Key: c.String("key"), Certificate: c.String("certificate")}}
	if !slices.Contains([]access.Role{access.Read, access.Broker, access.Admin}, s.Role) {
		return result, "", usagef(c, "--role %q: use read, broker or admin", s.Role)
	}
	if s.Role == access.Broker {
		s.Broker = c.String("name")
	}
	from, err := netip.ParseAddr(c.String("from"))
	if err != nil {
		return result, "", usagef(c, "--from %q: give the IP address of the caller", c.String("from"))
	}
	s.From = from.Unmap()
	if policy.IsOpen() {
		return result, "there are no rules, so everybody has every role", nil
	}
	if rule := policy.RuleFor(s.Caller, s.Role, s.Broker); rule != nil {
		result.Line = rule.Line
	} else {
		r := access.Refusal{Sighting: s}
		result.Obstacles = []string{fmt.Sprintf("%s would be refused: %s. To let it in, %s", s.Caller, r.Why(), r.Remedy())}
	}
	return result, fmt.Sprintf("line %d gives %s to %s", result.Line, s.Missing(), s.Caller), nil
}
