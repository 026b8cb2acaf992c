package client

import (
	"context"
	"net/http"

	"namesrv/admin/api"
)

// GetKV returns the value of one key. The error has KindNotFound if the key does not exist.
func (c *Client) GetKV(ctx context.Context, namespace, key string) (api.KV, error) {
	return get[api.KV](ctx, c, "kv", namespace, key)
}

// ListKV returns all keys of a namespace with their values.
func (c *Client) ListKV(ctx context.Context, namespace string) (map[string]string, error) {
	return get[map[string]string](ctx, c, "kv", namespace)
}

// PutKV stores the value of one key.
func (c *Client) PutKV(ctx context.Context, namespace, key, value string) error {
	return c.call(ctx, request{method: http.MethodPut, path: path("kv", namespace, key), body: api.PutBody{Value: &value}}, nil)
}

// DeleteKV removes a key. The error has KindNotFound if the key does not exist.
func (c *Client) DeleteKV(ctx context.Context, namespace, key string) error {
	return c.call(ctx, request{method: http.MethodDelete, path: path("kv", namespace, key)}, nil)
}

// AllKV returns all KV entries by namespace and key.
func (c *Client) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	return get[map[string]map[string]string](ctx, c, "kv")
}
