package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// Download returns the undecoded response to a GET request for a path such as "/metrics", which may include a query.
func (c *Client) Download(ctx context.Context, path string) ([]byte, error) {
	response, err := c.send(ctx, request{method: http.MethodGet, path: path})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := c.readUpTo(ctx, response, maxResponse)
	switch {
	case err != nil:
		return nil, err
	case response.StatusCode == http.StatusOK:
		return body, nil
	case response.Header.Get("X-Go-Pprof") != "": // pprof reports errors as plain text
		return nil, errors.New(strings.TrimSpace(string(body)))
	}
	return nil, c.responseError(response.StatusCode, body)
}

// Host returns the host and port of the peer's URL.
func (c *Client) Host() string {
	u, _ := url.Parse(c.base) // New has checked the URL
	return u.Host
}

// Redact replaces the peer's URL in an error message with its host and port. The rest can contain proxy credentials.
func (c *Client) Redact(message string) string { return strings.ReplaceAll(message, c.base, c.Host()) }
