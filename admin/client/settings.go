package client

import (
	"context"
	"net/http"

	"namesrv/admin/api"
)

// Settings returns the settings of the peer, sorted by name. Secrets are hidden.
func (c *Client) Settings(ctx context.Context) ([]api.Setting, error) {
	return c.get[[]api.Setting](ctx, "config")
}

// SetSettings changes several server settings. If there is an error, no setting changes. Some
// settings are not shared by the cluster, and change only at the peer that receives the request.
func (c *Client) SetSettings(ctx context.Context, changes map[string]string) error {
	return c.call(ctx, request{method: http.MethodPatch, path: path("config"), body: changes}, nil)
}

// Access returns the access policy, and the callers that all peers have seen.
func (c *Client) Access(ctx context.Context) (api.AccessOverview, error) {
	return c.get[api.AccessOverview](ctx, "access")
}

// ApplyPolicy replaces the access policy.
func (c *Client) ApplyPolicy(ctx context.Context, policy string, force bool) (applied api.AppliedPolicy, err error) {
	err = c.call(ctx, request{method: http.MethodPut, path: path("access"), body: api.PolicyBody{Policy: policy, Force: force}}, &applied)
	return applied, err
}

// RemovePolicy removes the access policy, so that everybody has every role.
func (c *Client) RemovePolicy(ctx context.Context) error {
	return c.call(ctx, request{method: http.MethodDelete, path: path("access")}, nil)
}
