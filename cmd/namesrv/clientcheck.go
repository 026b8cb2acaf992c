package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/clientcheck"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/serve"
	"namesrv/internal/access"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/util/input"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/sysio"
	"namesrv/remoting"
	"namesrv/remoting/handshake"
	"namesrv/remoting/protocol"
)

const (
	flagNameServers = "namesrvAddr"
	flagAccessKey   = "access-key"
	flagTLS         = "tls"
	flagTLSCA       = "tls-ca"
	flagTLSCert     = "tls-cert"
	flagTLSKey      = "tls-key"
)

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
		// The last flags have no variables, because a server must keep reporting names such as NAMESRV_TLS_CERT as unknown.
		Flags: []cli.Flag{
			nameServers, cliutil.OutputFlag(),
			&cli.StringFlag{Name: serve.FlagKeysFile, EnvVars: []string{cliutil.Variable(serve.FlagKeysFile)},
				Usage: "`FILE` with one key per line: its name, a space and its secret"},
			&cli.StringFlag{Name: flagAccessKey, Usage: "sign all requests with the key `NAME` from --access-keys-file"},
			&cli.BoolFlag{Name: flagTLS, Usage: "use TLS, and accept any certificate unless --tls-ca is given"},
			&cli.StringFlag{Name: flagTLSCA, Usage: "use TLS, and accept only certificates from the CAs in `FILE`"},
			&cli.StringFlag{Name: flagTLSCert, Usage: "use TLS with the client certificate in `FILE`"},
			&cli.StringFlag{Name: flagTLSKey, Usage: "`FILE` with the private key of --tls-cert"},
		},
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
	cfg.UsesTLS = c.Bool(flagTLS) || c.String(flagTLSCA) != "" || c.String(flagTLSCert) != "" || c.String(flagTLSKey) != ""
	connections := remoting.ClientConfig{Dial: network.Dial}
	if cfg.UsesTLS {
		identity := handshake.Identity{CertFile: c.String(flagTLSCert), KeyFile: c.String(flagTLSKey)}
		tls := handshake.ClientTLS{Identity: identity, VerifyServer: c.String(flagTLSCA) != "", TrustFile: c.String(flagTLSCA)}
		tls.Network = network
		if connections.Dial, err = handshake.NewDialer(tls, hclog.NewNullLogger()); err != nil {
			return cliutil.Usagef(c, "%v", err)
		}
	}
	client := remoting.NewClient(connections)
	defer client.Close()
	if cfg.Transport, err = withAccessKey(c, client); err != nil {
		return err
	}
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
	return fmt.Errorf("%s failed", cliutil.Quantity(failures, "check", "checks"))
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

// withAccessKey returns a transport that signs its requests if the command line names a key.
func withAccessKey(c *cli.Context, t brokerclient.Transport) (brokerclient.Transport, error) {
	name, path := c.String(flagAccessKey), c.String(serve.FlagKeysFile)
	if name == "" {
		return t, nil
	}
	if path == "" {
		return nil, cliutil.Usagef(c, "--access-key needs --access-keys-file")
	}
	var keys access.Keys
	text, err := input.ReadText(path, 1<<20)
	if err == nil {
		keys, err = access.ParseKeys(text)
	}
	if err != nil {
		return nil, cliutil.Usagef(c, "--access-keys-file: %v", err)
	}
	if keys[name] == "" {
		return nil, cliutil.Usagef(c, "%s has no key %q (keys: %s)", path, name, strings.Join(keys.Names(), ", "))
	}
	return signing{t, name, keys[name]}, nil
}

type signing struct {
	brokerclient.Transport
	name, secret string
}

func (s signing) InvokeSync(ctx context.Context, addr string, request *protocol.Command) (*protocol.Command, error) {
	access.Sign(request, s.name, s.secret)
	return s.Transport.InvokeSync(ctx, addr, request)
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
