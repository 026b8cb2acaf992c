package client

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
)

// Events returns a part of the history of changes.
func (c *Client) Events(ctx context.Context, f api.EventFilter) (api.Events, error) {
	return c.fetch[api.Events](ctx, request{method: http.MethodGet, path: path("events") + queryOf(f)})
}

// FollowEvents subscribes to the events that f selects. It calls onEvents first with the events that the history
// already contains, and then with every new event. It returns when onEvents returns an error, when ctx ends, or when
// the connection breaks.
//
// The peer must begin to answer within timeout. After that, it sends a message at least every 15 seconds, which may be
// late by timeout. A peer that hangs leads to context.DeadlineExceeded, and a broken connection to ErrUnreachable. The
// caller can then continue at any peer: the fields Cluster and Index of the last Events become Cluster and After of the
// next filter.
func (c *Client) FollowEvents(ctx context.Context, f api.EventFilter, timeout time.Duration, onEvents func(api.Events) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	giveUp := time.AfterFunc(timeout, func() { cancel(context.DeadlineExceeded) })
	defer giveUp.Stop()
	response, err := c.send(ctx, request{method: http.MethodGet, path: path("events") + queryOf(f), accept: api.EventStream})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK || response.Header.Get("Content-Type") != api.EventStream {
		text, err := c.readUpTo(ctx, response, api.MaxBody)
		if err != nil {
			return err
		}
		return c.responseError(response.StatusCode, text)
	}
	return c.readEvents(ctx, timedReader{response.Body, giveUp, api.StreamPause + timeout}, onEvents)
}

// timedReader lets a timer expire if a single read takes longer than limit. The time between two reads does not count,
// so a slow consumer is not mistaken for a peer that hangs.
type timedReader struct {
	r     io.Reader
	timer *time.Timer
	limit time.Duration
}

// Read implements io.Reader.
func (t timedReader) Read(p []byte) (int, error) {
	t.timer.Reset(t.limit)
	defer t.timer.Stop()
	return t.r.Read(p)
}

// readEvents calls onEvents for each message in a stream of server-sent events. It always returns an error.
func (c *Client) readEvents(ctx context.Context, stream io.Reader, onEvents func(api.Events) error) error {
	lines := bufio.NewScanner(stream)
	lines.Buffer(nil, maxResponse)
	for lines.Scan() {
		data, found := strings.CutPrefix(lines.Text(), "data: ")
		if !found {
			continue
		}
		var events api.Events
		if err := json.Unmarshal([]byte(data), &events); err != nil {
			return fmt.Errorf("cannot decode events from %s: %w", c.base, err)
		}
		if err := onEvents(events); err != nil {
			return err
		}
	}
	err := lines.Err()
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return c.unreachableError(ctx, err)
}

// queryOf returns the filter as the query of a URL.
func queryOf(f api.EventFilter) string {
	query := url.Values{}
	set := func(name, value string) {
		if value != "" {
			query.Set(name, value)
		}
	}
	if f.After > 0 || f.Cluster != "" {
		set("after", api.Events{Cluster: f.Cluster, Index: f.After}.Position())
	}
	if !f.Since.IsZero() {
		set("since", f.Since.UTC().Format(time.RFC3339))
	}
	if f.Limit > 0 {
		set("limit", strconv.Itoa(f.Limit))
	}
	set("topic", f.Topic)
	set("broker", f.Broker)
	set("kind", f.Kind)
	if f.Unstored {
		set("unstored", "true")
	}
	return "?" + query.Encode()
}
