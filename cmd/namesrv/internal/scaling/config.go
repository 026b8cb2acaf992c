package scaling

import (
	"context"
	"fmt"
	"io"
	"time"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/provision"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/wait"
)

const (
	// RequestTimeout is the timeout that [Config.Transport] needs. A broker registers new topics before it responds.
	RequestTimeout = time.Minute
	// MaxResponse is the frame limit that [Config.Transport] needs. Only Java clients are limited to 16 MiB, so brokers
	// can send a whole table in one consistent response.
	MaxResponse = 512 << 20
)

// PeerFunc sends requests to the HTTP API.
type PeerFunc = func(ctx context.Context, peer *client.Client) error

// Config connects a command to the cluster and to the operator.
type Config struct {
	Query, Change func(PeerFunc) error // Query must fail if the peer's data may be stale
	Transport     brokerclient.Transport
	Timeout       time.Duration // for the first response of each broker

	Log io.Writer // for steps and progress
}

// Logf prints one step.
func (c *Config) Logf(format string, args ...any) {
	fmt.Fprintln(c.Log, sanitize.Text(fmt.Sprintf(format, args...)))
}

// StartProgress implements [provision.Reporter].
func (c *Config) StartProgress(what string, total int) provision.Progress {
	return cliutil.NewProgress(c.Log, what, total)
}

func (c *Config) connect(ctx context.Context, name, addr string) (*provision.Broker, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	return provision.Connect(ctx, c.Transport, name, addr)
}

func sleep(ctx context.Context, d time.Duration) error {
	wait.Sleep(ctx, d)
	return ctx.Err()
}
