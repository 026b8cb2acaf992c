package main

import (
	"context"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/cmd/namesrv/internal/serve"
	"namesrv/internal/access"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/toolkit/provision"
	"namesrv/internal/toolkit/scaling"
	"namesrv/internal/util/input"
	"namesrv/internal/util/sysio"
	"namesrv/remoting"
	"namesrv/remoting/handshake"
	"namesrv/remoting/protocol"
)

const (
	flagAccessKey = "access-key"
	flagTLS       = "tls"
	flagTLSCA     = "tls-ca"
	flagTLSCert   = "tls-cert"
	flagTLSKey    = "tls-key"
)

// brokerFlags returns the flags of a command that connects to brokers like a client. The last ones have no variables,
// because a server must keep reporting names such as NAMESRV_TLS_CERT as unknown.
func brokerFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: serve.FlagKeysFile, EnvVars: []string{cliutil.Variable(serve.FlagKeysFile)},
			Usage: "`FILE` with one key per line: its name, a space and its secret"},
		&cli.StringFlag{Name: flagAccessKey, Usage: "sign all requests with the key `NAME` from --access-keys-file"},
		&cli.BoolFlag{Name: flagTLS, Usage: "use TLS, and accept any certificate unless --tls-ca is given"},
		&cli.StringFlag{Name: flagTLSCA, Usage: "use TLS, and accept only certificates from the CAs in `FILE`"},
		&cli.StringFlag{Name: flagTLSCert, Usage: "use TLS with the client certificate in `FILE`"},
		&cli.StringFlag{Name: flagTLSKey, Usage: "`FILE` with the private key of --tls-cert"},
	}
}

func usesTLS(c *cli.Context) bool {
	return c.Bool(flagTLS) || c.String(flagTLSCA) != "" || c.String(flagTLSCert) != "" || c.String(flagTLSKey) != ""
}

// withBrokers calls use with a transport that has the TLS settings and the key from [brokerFlags].
func withBrokers(c *cli.Context, network sysio.Network, cfg remoting.ClientConfig,
	use func(brokerclient.Transport) error) (err error) {
	cfg.Dial = network.Dial
	if usesTLS(c) {
		tls := handshake.ClientTLS{
			Identity:     handshake.Identity{CertFile: c.String(flagTLSCert), KeyFile: c.String(flagTLSKey)},
			VerifyServer: c.String(flagTLSCA) != "", TrustFile: c.String(flagTLSCA), Network: network,
		}
		if cfg.Dial, err = handshake.NewDialer(tls, hclog.NewNullLogger()); err != nil {
			return cliutil.Usagef(c, "%v", err)
		}
	}
	client := remoting.NewClient(cfg)
	defer client.Close()
	transport, err := withAccessKey(c, client)
	if err != nil {
		return err
	}
	return use(transport)
}

// scalingAction returns the action of a command that uses both the HTTP API and the brokers.
func scalingAction(action func(*cli.Context, *scaling.Config) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		limits := remoting.ClientConfig{Timeout: provision.RequestTimeout, MaxFrame: provision.MaxResponse}
		return withBrokers(c, sysio.OrKernel(nil), limits, func(transport brokerclient.Transport) error {
			return action(c, &scaling.Config{
				Query:     func(use scaling.PeerFunc) error { return cliutil.RunConfirmedQuery(c, use) },
				Change:    func(use scaling.PeerFunc) error { return cliutil.RunChange(c, use) },
				Transport: transport, Timeout: c.Duration(cliutil.FlagTimeout), Log: c.App.ErrWriter,
			})
		})
	}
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
