package client

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"namesrv/admin/api"
)

// Views returns all address views.
func (c *Client) Views(ctx context.Context) ([]api.View, error) {
	all, err := get[[]api.View](ctx, c, "views")
	return all, explainNoViews(err)
}

// RouteIn returns the route of a topic for the clients of a view. The view "" has the registered addresses.
func (c *Client) RouteIn(ctx context.Context, view, topic string) (json.RawMessage, error) {
	if view == "" {
		return c.Route(ctx, topic)
	}
	route, err := get[json.RawMessage](ctx, c, "views", view, "topics", topic, "route")
	return route, explainNoViews(err)
}

// SetViewEntry sets an entry of a view. The key is a registered address, a pattern or "from".
func (c *Client) SetViewEntry(ctx context.Context, view, key, value string) error {
	return explainNoViews(c.call(ctx, request{method: http.MethodPut, path: path("views", view, key), body: api.PutBody{Value: &value}}, nil))
}

// RemoveFromView removes an entry of a view, or all entries if the key is "".
func (c *Client) RemoveFromView(ctx context.Context, view, key string) error {
	target := path("views", view)
	if key != "" {
		target = path("views", view, key)
	}
	return explainNoViews(c.call(ctx, request{method: http.MethodDelete, path: target}, nil))
}

// explainNoViews replaces the errors with which a peer of a release without views refuses a request about one.
func explainNoViews(err error) error {
	if api.IsUnknownCall(err) || err != nil && strings.Contains(err.Error(), `unknown field "views"`) {
		return &api.Error{Kind: api.KindRefused, Message: "the queried peer does not support views: " +
			"upgrade all peers first. To check their versions, run: namesrv cluster members"}
	}
	return err
}
