package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"namesrv/admin/api"
)

// UndeleteTopic creates a recently deleted topic on its former brokers again. It can succeed on only some of them, so
// check their states; it is safe to repeat, and must be repeated while the result has a Step. The error has KindNotFound
// if no deletion of the topic is remembered.
func (c *Client) UndeleteTopic(ctx context.Context, topic string,
	options api.RestoreTopicsOptions) (api.Undeletion, error) {
	return c.fetch[api.Undeletion](ctx, request{method: http.MethodPost, path: undeletePath(topic, options)})
}

// UndeletePlan returns what UndeleteTopic would do. It changes nothing.
func (c *Client) UndeletePlan(ctx context.Context, topic string,
	options api.RestoreTopicsOptions) (api.Undeletion, error) {
	return c.fetch[api.Undeletion](ctx, request{method: http.MethodGet, path: undeletePath(topic, options)})
}

func undeletePath(topic string, options api.RestoreTopicsOptions) string {
	query := url.Values{"type": {options.Type}, "group": options.GroupNames()}
	if options.Perm != 0 {
		query.Set("perm", strconv.Itoa(options.Perm))
	}
	return path("topics", topic, "undelete") + "?" + query.Encode()
}
