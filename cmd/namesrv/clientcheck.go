package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/toolkit/clientcheck"
	"namesrv/internal/util/input"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/sysio"
	"namesrv/internal/util/terminal"
	"namesrv/remoting"
)

const flagNameServers = "namesrvAddr"

const nameServersVariable = "NAMESRV_ADDR"

// untrimmedNameServers is read before cliutil.TrimEnvironment runs, because Java clients keep the spaces.
var untrimmedNameServers = os.Getenv(nameServersVariable)

func clientCheckCommand() *cli.Command {
	nameServers := &cli.StringSliceFlag{Name: flagNameServers, Aliases: []string{"n"}, EnvVars: []string{nameServersVariable},
		KeepSpace: true,
		Usage:     "the name server `ADDRESSES` exactly as clients have them, separated by semicolons"}
	return &cli.Command{
		Name: "check", Usage: "check whether a client on this machine would work", ArgsUsage: "[TOPIC...]",
		Description: "Run this on a client's machine. It checks that every name server responds and that they agree, that\n" +
			"each TOPIC has usable queues, that its brokers can be reached, and that its masters have it and have disk\n" +
			"space. Without topics, it checks all brokers. If the client has a namespace, write NAMESPACE%TOPIC.\n\n" +
			"It needs only the client ports, sends no message, and also works with the Apache NameServer. It finishes\n" +
			"within 10 s, and exits with 1 if a Java client would fail, or if a topic is missing or a listed name server\n" +
			"or master is unreachable. Reduced redundancy is a warning, with exit code 0. Without topics, so is one\n" +
			"group without a master.\n\n" +
			"It cannot see consumer groups, ACL permissions for topics and groups, the VIP channel (port 10909),\n" +
			"replication to slaves, or the brokers behind a proxy. It skips brokers with an ACL unless you pass\n" +
			"--access-key, and assumes that producers retry on another broker unless the topic has an order configuration.\n\n" +
			"Example:\n  namesrv client check -n '10.0.0.1:9876;10.0.0.2:9876' orders payments",
		Flags:  append([]cli.Flag{nameServers, cliutil.OutputFlag()}, brokerFlags()...),
		Action: checkClient,
	}
}

// checkReport is the output of "client check".
type checkReport struct {
	OK     bool                 `json:"ok"`
	Checks []clientcheck.Result `json:"checks"`
}

func checkClient(c *cli.Context) error {
	list, addrs, err := nameServersOf(c)
	if err != nil {
		return err
	}
	network := &clientcheck.Network{Network: sysio.OrKernel(nil)}
	cfg := clientcheck.Config{List: list, Network: network, NameServers: addrs, Topics: input.List(c.Args().Slice()...)}
	cfg.UsesTLS = usesTLS(c)
	return withBrokers(c, network, remoting.ClientConfig{}, func(transport brokerclient.Transport) error {
		cfg.Transport = transport
		return runChecks(c, cfg)
	})
}

func runChecks(c *cli.Context, cfg clientcheck.Config) error {
	report, failures := checkReport{Checks: clientcheck.Run(c.Context, cfg)}, 0
	if err := c.Context.Err(); err != nil {
		return err
	}
	for _, r := range report.Checks {
		if r.Status == clientcheck.Failed {
			failures++
		}
	}
	report.OK = failures == 0
	if err := cliutil.Show(c, report, func(w io.Writer) { checksText(w, report.Checks) }); err != nil || report.OK {
		return err
	}
	return fmt.Errorf("%s failed", terminal.Quantity(failures, "check", "checks"))
}

func nameServersOf(c *cli.Context) (list string, addrs []string, err error) {
	lists := c.StringSlice(flagNameServers)
	if len(lists) > 1 {
		warnf(c, "-n is repeated, so only the last one applies: separate several addresses with semicolons")
		lists = lists[len(lists)-1:]
	}
	list = strings.Join(lists, "")
	if isFromVariable := !isOnCommandLine(c, flagNameServers); isFromVariable && list == input.Trim(untrimmedNameServers) {
		list = untrimmedNameServers
	}
	if addrs, err = clientcheck.ParseList(list); err != nil {
		return "", nil, cliutil.Usagef(c, "-n: %v", err)
	}
	if len(addrs) == 0 {
		return "", nil, cliutil.Usagef(c, "no name server is given: use -n HOST:PORT, or set NAMESRV_ADDR")
	}
	return list, addrs, nil
}

// isOnCommandLine ignores the environment, unlike c.IsSet. A context without a command has only the parsed flags.
func isOnCommandLine(c *cli.Context, flag string) bool {
	parsed := *c
	parsed.Command = new(cli.Command)
	return slices.Contains(parsed.LocalFlagNames(), flag)
}

// checksText prints each advice once, because hundreds of brokers can fail for the same reason.
func checksText(w io.Writer, results []clientcheck.Result) {
	var given []string
	for _, r := range results {
		status := string(r.Status)
		if r.Status == clientcheck.Failed {
			status = "FAILED"
		}
		fmt.Fprintf(w, "%-8s %s\n", status, sanitize.Text(r.Text))
		if r.Advice == "" || slices.Contains(given, r.Advice) {
			continue
		}
		given = append(given, r.Advice)
		for line := range strings.SplitSeq(r.Advice, "\n") {
			fmt.Fprintf(w, "%-8s %s\n", "", sanitize.Text(line))
		}
	}
}
