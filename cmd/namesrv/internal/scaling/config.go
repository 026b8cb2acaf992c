package scaling

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/nameserver/brokerclient"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/wait"
)

const (
	// RequestTimeout is the timeout that [Config.Transport] needs. A broker registers new topics before it responds.
	RequestTimeout = time.Minute
	// MaxResponse is the frame limit that [Config.Transport] needs. Only Java clients are limited to 16 MiB, so brokers
	// can send a whole table in one consistent response.
	MaxResponse = 512 << 20

	parallelRequests = 32
	maxNamed         = 10 // how many names a message lists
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

func (c *Config) logf(format string, args ...any) {
	fmt.Fprintln(c.Log, sanitize.Text(fmt.Sprintf(format, args...)))
}

// forEach calls do for all items, with up to limit calls at a time, and shows the progress. It stops at the first error.
func (c *Config) forEach[T any](what string, items []T, limit int, do func(T) error) error {
	progress := cliutil.NewProgress(c.Log, what, len(items))
	defer progress.Clear()
	running, failed := errgroup.WithContext(context.Background())
	running.SetLimit(limit)
	for i, item := range items {
		running.Go(func() error {
			if failed.Err() != nil {
				return nil
			}
			return do(item)
		})
		progress.Set(i)
	}
	return running.Wait()
}

func sleep(ctx context.Context, d time.Duration) error {
	wait.Sleep(ctx, d)
	return ctx.Err()
}

// listNames joins the first names, and says how many it has left out.
func listNames(names []string) string {
	text := strings.Join(names[:min(len(names), maxNamed)], ", ")
	if more := len(names) - maxNamed; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
