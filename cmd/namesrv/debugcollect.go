package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"
	"sync"
	"time"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/cmd/namesrv/internal/cliutil"
)

// debugSource describes one item that namesrv debug collects from each peer.
type debugSource struct {
	name, path string
	redact     func([]byte) ([]byte, error) // nil if the response is safe to share
	duration   time.Duration                // recording time, which is added to the timeout
}

var debugSources = []debugSource{
	{name: "status.json", path: "/v1/status"},
	{name: "members.json", path: "/v1/members"},
	{name: "health.json", path: "/v1/health"},
	{name: "settings.json", path: "/v1/config"},
	{name: "findings.json", path: "/v1/findings", redact: redactFindings},
	{name: "events.json", path: "/v1/events?limit=1000&unstored=true", redact: redactEvents},
	{name: "metrics.txt", path: "/metrics"},
	{name: "goroutine.pprof", path: "/v1/debug/pprof/goroutine"}, // debug=2 would reveal function arguments
	{name: "heap.pprof", path: "/v1/debug/pprof/heap"},
}

// debugItem is a file for the archive, or the reason why it is missing.
type debugItem struct {
	name   string
	data   []byte
	err    error
	reason string // the text of err without credentials
}

type debugCollector struct {
	timeout  time.Duration // for each request
	duration time.Duration // of the CPU profile
	progress *log.Logger
}

// collect queries the peers concurrently, so that their profiles cover the same period. It fails only if it is
// interrupted or collects nothing.
func (d debugCollector) collect(ctx context.Context, peers []*client.Client) ([]debugItem, []string, error) {
	byPeer := make([][]debugItem, len(peers))
	var wg sync.WaitGroup
	for i, peer := range peers {
		dir := fmt.Sprintf("%d-%s", i+1, strings.NewReplacer(":", "_", "[", "", "]", "").Replace(peer.Host()))
		wg.Go(func() { byPeer[i] = d.collectPeer(ctx, peer, dir) })
	}
	wg.Wait()
	collected, missing := []debugItem{}, []string{}
	for _, item := range slices.Concat(byPeer...) {
		if item.err == nil {
			collected = append(collected, item)
		} else {
			missing = append(missing, item.name+": "+item.reason)
		}
	}
	if len(collected) == 0 {
		return nil, nil, cliutil.Advise(fmt.Errorf("nothing was collected: %w", byPeer[0][0].err), false)
	}
	return collected, missing, cliutil.Advise(ctx.Err(), false)
}

func (d debugCollector) collectPeer(ctx context.Context, peer *client.Client, dir string) []debugItem {
	d.progress.Printf("%s: collecting diagnostics", peer.Host())
	items := make([]debugItem, len(debugSources))
	var wg sync.WaitGroup
	for i, source := range debugSources {
		wg.Go(func() { items[i] = d.fetch(ctx, peer, dir, source) })
	}
	wg.Wait()
	if d.duration > 0 { // last, so that the profile does not measure the other requests
		d.progress.Printf("%s: requesting a %s CPU profile", peer.Host(), d.duration)
		path := fmt.Sprintf("/v1/debug/pprof/profile?seconds=%d", d.duration/time.Second)
		items = append(items, d.fetch(ctx, peer, dir, debugSource{name: "cpu.pprof", path: path, duration: d.duration}))
	}
	return items
}

func (d debugCollector) fetch(ctx context.Context, peer *client.Client, dir string, source debugSource) debugItem {
	ctx, cancel := context.WithTimeout(ctx, d.timeout+source.duration)
	defer cancel()
	data, err := peer.Download(ctx, source.path)
	if err == nil && source.redact != nil {
		data, err = source.redact(data)
	}
	item := debugItem{name: dir + "/" + source.name, data: data, err: err}
	var failed *api.Error
	switch {
	case errors.As(err, &failed) && failed.Kind == api.KindUnauthorized:
		item.reason = "requires this peer's token: run namesrv debug on its host or in its pod, or use --token-file"
	case errors.Is(err, client.ErrUnreachable):
		item.reason = peer.Redact(err.Error())
	case err != nil:
		item.reason = peer.Redact(cliutil.Advise(err, false).Error())
	}
	return item
}
