package cliutil

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/util/input"
	"namesrv/internal/util/sanitize"
	"namesrv/remoting/handshake"
	"namesrv/server"
)

// Names of the flags that every command with access to the HTTP API has.
const (
	FlagAdmin     = "admin"
	FlagAdminCA   = "admin-ca"
	FlagTokenFile = "token-file"
	FlagTimeout   = "timeout"
	FlagOutput    = "output"
)

// DefaultTimeout is the default of --timeout for most commands.
const DefaultTimeout = 5 * time.Second

// ClientFlags returns the flags of a command that uses the HTTP API: the common flags, such as
// --admin, and the command's own. Only the common flags can be set by environment variables. A
// variable for --force would affect every command in the same shell.
func ClientFlags(own ...cli.Flag) []cli.Flag { return ClientFlagsWithin(DefaultTimeout, own...) }

// ClientFlagsWithin returns the same flags as ClientFlags, but with another default for --timeout.
func ClientFlagsWithin(timeout time.Duration, own ...cli.Flag) []cli.Flag {
	return append(append(own, OutputFlag()), ConnectionFlags(timeout)...)
}

// ConnectionFlags returns the flags that select a server and authenticate the user.
func ConnectionFlags(timeout time.Duration) []cli.Flag {
	return WithEnvironment([]cli.Flag{
		&cli.StringSliceFlag{Name: FlagAdmin,
			Usage: "HTTP API addresses (`URL,...`) of one or more peers; the first member that responds is used",
			Value: cli.NewStringSlice(server.DefaultAdminURL)},
		&cli.StringFlag{Name: FlagAdminCA, Usage: "`FILE` containing the CA certificates used to verify an https URL",
			DefaultText: "system CA certificates"},
		&cli.StringFlag{Name: FlagTokenFile, Usage: "`FILE` containing the admin token, if the HTTP API requires one",
			EnvVars: []string{Variable("admin-token-file")}}, // the server reads the same environment variable, so commands in its container find the token
		DurationFlag(FlagTimeout, "maximum `DURATION` to wait for a response, as in 500ms, 10s or 2m", timeout),
	})
}

// RunChange calls useClient with a client of the HTTP API. If this takes too long, the error message says that a change
// was possibly made.
func RunChange(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error {
	return Advise(connect(c, client.Config{}, useClient), true)
}

// RunQuery calls useClient with a client of the HTTP API. useClient must only read data. If the server could not
// confirm that its response is current, RunQuery prints a warning.
func RunQuery(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error {
	var once sync.Once
	warn := func(cause api.Cause) { once.Do(func() { fmt.Fprint(c.App.ErrWriter, StaleWarning(cause)) }) }
	return Advise(connect(c, client.Config{Unconfirmed: warn}, useClient), false)
}

// RunConfirmedQuery is like RunQuery, for a command that must not act on stale data. It fails instead of warning.
func RunConfirmedQuery(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error {
	var isStale atomic.Bool
	err := connect(c, client.Config{Unconfirmed: func(api.Cause) { isStale.Store(true) }}, useClient)
	if isStale.Load() {
		return errors.New("this peer is isolated, so its data may be stale; see: namesrv doctor")
	}
	return Advise(err, false)
}

// RunDiagnosis is like RunQuery, for a command whose own text says that the peer is isolated.
func RunDiagnosis(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error {
	if c.String(FlagOutput) == OutputJSON {
		return RunQuery(c, useClient)
	}
	return Advise(connect(c, client.Config{}, useClient), false)
}

// StaleWarning is printed if the server could not confirm that its response is current. The cause is "" if the server names none.
func StaleWarning(cause api.Cause) string {
	because := ""
	if cause != "" {
		because = ", because " + sanitize.Text(cause.Clause())
	}
	return "namesrv: warning: this peer is isolated" + because + ", so its data may be stale; see: namesrv doctor\n"
}

// connect creates a client of the HTTP API for the server that the command line flags select, and calls useClient with
// it. The flag --timeout limits the time.
func connect(c *cli.Context, cfg client.Config, useClient func(ctx context.Context, client *client.Client) error) error {
	if err := configure(c, &cfg); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.Context, c.Duration(FlagTimeout))
	defer cancel()
	peer, err := client.FirstAnswering(ctx, adminURLs(c), cfg)
	switch {
	case errors.Is(err, client.ErrUnreachable):
		return err
	case err != nil:
		return Usagef(c, "--admin: %v", err)
	}
	return useClient(ctx, peer)
}

// configure validates the connection flags, and loads the token and the CA certificates into cfg.
func configure(c *cli.Context, cfg *client.Config) error {
	timeout := c.Duration(FlagTimeout)
	if timeout <= 0 {
		return Usagef(c, "--timeout %s: it must be longer than 0s", timeout)
	}
	var err error
	if file := c.String(FlagTokenFile); file != "" {
		cfg.Token, err = server.ReadToken(file)
		if errors.Is(err, fs.ErrNotExist) {
			return Usagef(c, "--token-file: %v; if the server should have created this file, check "+
				"its log for startup errors", err)
		}
		if err != nil {
			return Usagef(c, "--token-file: %v", err)
		}
	}
	if file := c.String(FlagAdminCA); file != "" {
		if cfg.RootCAs, err = handshake.LoadTrusted(file); err != nil {
			return Usagef(c, "--admin-ca: %v", err)
		}
	}
	return nil
}

// AllPeers returns a client for each distinct URL in --admin, without contacting the peers.
func AllPeers(c *cli.Context) ([]*client.Client, error) {
	var cfg client.Config
	if err := configure(c, &cfg); err != nil {
		return nil, err
	}
	var peers []*client.Client
	urls := adminURLs(c)
	for i, url := range urls {
		if slices.Contains(urls[:i], url) {
			continue
		}
		cfg.URL = url
		peer, err := client.New(cfg)
		if err != nil {
			return nil, Usagef(c, "--admin: %v", err)
		}
		peers = append(peers, peer)
	}
	if len(peers) == 0 {
		return nil, Usagef(c, "--admin is empty")
	}
	return peers, nil
}

// PreferNextPeer moves the first URL of --admin to the end of the list.
func PreferNextPeer(c *cli.Context) {
	if urls := adminURLs(c); len(urls) > 1 {
		_ = c.Set(FlagAdmin, cli.NewStringSlice(strings.Join(append(urls[1:], urls[0]), ",")).Serialize()) // the flag exists, and this form replaces its list
	}
}

// adminURLs returns the URLs of --admin in the order in which they are tried. A later flag comes first, because it may
// be meant to override that of a wrapper script.
func adminURLs(c *cli.Context) []string {
	lists := slices.Clone(c.StringSlice(FlagAdmin))
	slices.Reverse(lists)
	return input.List(lists...)
}

// RunDryRun is like [RunQuery] for the dry run of a write. A stale response means that the peer has no leader, so
// RunDryRun then fails as the write would.
func RunDryRun(c *cli.Context, useClient func(ctx context.Context, client *client.Client) error) error {
	var isStale atomic.Bool
	err := connect(c, client.Config{Unconfirmed: func(api.Cause) { isStale.Store(true) }}, useClient)
	if isStale.Load() {
		err = api.ErrNoLeader
	}
	return Advise(err, false)
}
