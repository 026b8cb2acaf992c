package scaling

import (
	"context"
	"fmt"
	"io"
	"time"

	"namesrv/admin/client"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/toolkit/provision"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
	"namesrv/internal/util/wait"
)

// PeerFunc sends requests to the HTTP API.
type PeerFunc = func(ctx context.Context, peer *client.Client) error

// Config connects a command to the cluster and to the operator.
type Config struct {
	Query, Change func(PeerFunc) error   // Query must fail if the peer's data may be stale
	Transport     brokerclient.Transport // with the limits that package provision states
	Timeout       time.Duration          // for the first response of each broker

	Log io.Writer // for steps and progress
}

// Logf prints one step.
func (c *Config) Logf(format string, args ...any) {
	fmt.Fprintln(c.Log, sanitize.Text(fmt.Sprintf(format, args...)))
}

// StartProgress implements [provision.Reporter].
func (c *Config) StartProgress(what string, total int) provision.Progress {
	return terminal.NewProgress(c.Log, what, total)
}

func (c *Config) connect(ctx context.Context, name, addr string) (*provision.Broker, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	client := provision.Client{
		Transport: c.Transport,
		OnNoResponse: "Run this command where clients can reach the brokers, which a peer's container may not, " +
			"and with --tls if they require it",
		OnDenial: "Pass an administrator's key with --access-key",
	}
	return client.Connect(ctx, name, addr)
}

func sleep(ctx context.Context, d time.Duration) error {
	wait.Sleep(ctx, d)
	return ctx.Err()
}
