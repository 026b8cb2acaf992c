package client

import (
	"context"
	"encoding/json"
	"net/http"

	"namesrv/admin/api"
)

// Views returns all address views.
func (c *Client) Views(ctx context.Context) ([]api.View, error) {
	return c.get[[]api.View](ctx, "views")
}

// RouteIn returns the route of a topic for the clients of a view. The view "" has the registered addresses.
func (c *Client) RouteIn(ctx context.Context, view, topic string) (json.RawMessage, error) {
	if view == "" {
		return c.Route(ctx, topic)
	}
	return c.get[json.RawMessage](ctx, "views", view, "topics", topic, "route")
}

// SetViewEntry sets an entry of a view. The key is a registered address, a pattern or "from".
func (c *Client) SetViewEntry(ctx context.Context, view, key, value string) error {
	body := api.PutBody{Value: &value}
	return c.call(ctx, request{method: http.MethodPut, path: path("views", view, key), body: body}, nil)
}

// RemoveFromView removes an entry of a view, or all entries if the key is "".
func (c *Client) RemoveFromView(ctx context.Context, view, key string) error {
	target := path("views", view)
	if key != "" {
		target = path("views", view, key)
	}
	return c.call(ctx, request{method: http.MethodDelete, path: target}, nil)
}
