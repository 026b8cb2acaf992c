package client

import (
	"context"
	"net/http"
	"net/url"

	"namesrv/admin/api"
)

// GetKV returns the value of one key. The error has KindNotFound if the key does not exist.
func (c *Client) GetKV(ctx context.Context, namespace, key string) (api.KV, error) {
	return c.fetch[api.KV](ctx, request{method: http.MethodGet, path: kvPath(namespace, key)})
}

// ListKV returns all keys of a namespace with their values.
func (c *Client) ListKV(ctx context.Context, namespace string) (map[string]string, error) {
	return c.get[map[string]string](ctx, "kv", namespace)
}

// PutKV stores the value of one key.
func (c *Client) PutKV(ctx context.Context, namespace, key, value string) error {
	return c.call(ctx, request{method: http.MethodPut, path: kvPath(namespace, key), body: api.PutBody{Value: &value}}, nil)
}

// DeleteKV removes a key. The error has KindNotFound if the key does not exist.
func (c *Client) DeleteKV(ctx context.Context, namespace, key string) error {
	return c.call(ctx, request{method: http.MethodDelete, path: kvPath(namespace, key)}, nil)
}

// AllKV returns all KV entries by namespace and key.
func (c *Client) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	return c.get[map[string]map[string]string](ctx, "kv")
}

// kvPath returns the URL path of a KV entry. RocketMQ's tools can store names that the server's router does not match as
// a path segment, so these go into the query.
func kvPath(namespace, key string) string {
	isSegment := func(name string) bool { return name != "" && name != "/" }
	if isSegment(namespace) && isSegment(key) {
		return path("kv", namespace, key)
	}
	return path("kv-entry") + "?" + url.Values{"ns": {namespace}, "key": {key}}.Encode()
}
