package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"namesrv/admin/api"
)

// maxResponse is the size limit for a response of the HTTP API, in bytes.
const maxResponse = 256 << 20

// request is one call of the HTTP API.
type request struct {
	method string
	path   string // escaped URL path, including the query
	body   any
	upload *upload // binary request body, sent if there is no other body
	accept string  // media type of the response; "" means JSON

	warning *api.Warning // gets the warning of the response; can be nil
}

// get reads one value from the HTTP API. The segments are the parts of the URL path after /v1.
func (c *Client) get[T any](ctx context.Context, segments ...string) (T, error) {
	return c.fetch[T](ctx, request{method: http.MethodGet, path: path(segments...)})
}

// fetch sends an API request and returns the value in the response.
func (c *Client) fetch[T any](ctx context.Context, req request) (value T, err error) {
	err = c.call(ctx, req, &value)
	return value, err
}

// call sends an API request and decodes the JSON answer into *dest. If dest is nil, the content of the response is
// ignored.
func (c *Client) call(ctx context.Context, req request, dest any) error {
	status, text, err := c.do(ctx, req)
	if err != nil {
		return err
	}
	if status < 200 || status > 299 {
		return c.responseError(status, text)
	}
	if dest == nil {
		return nil
	}
	if err := json.Unmarshal(text, dest); err != nil {
		return c.withPortHint(fmt.Errorf("%s%s returned an invalid response (%w): is this the HTTP port of a namesrv?",
			c.base, req.path, err))
	}
	return nil
}

// responseError returns the error that an HTTP answer describes. If another program than namesrv has answered, only the
// HTTP status is known.
func (c *Client) responseError(status int, text []byte) error {
	var failed api.Error
	if json.Unmarshal(text, &failed) == nil && failed.Kind != "" {
		return &failed
	}
	if strings.Contains(string(text), "HTTP request to an HTTPS server") { // how a Go server answers a plain HTTP request to its HTTPS port
		return notTaken{errors.New("the port speaks HTTPS: begin the URL with https://")}
	}
	err := c.withPortHint(fmt.Errorf("%s returned %d %s: is this the HTTP port of a namesrv?",
		c.base, status, http.StatusText(status)))
	if status < http.StatusInternalServerError {
		return notTaken{err}
	}
	return err // do not wrap the error in notTaken: a proxy may have sent this answer after it had forwarded the request to the server
}

// http returns the HTTP request for an API call.
func (req request) http(ctx context.Context, base string) (*http.Request, error) {
	var body io.Reader
	switch {
	case req.body != nil:
		encoded, err := json.Marshal(req.body)
		if err != nil {
			return nil, fmt.Errorf("encode request: %w", err)
		}
		body = bytes.NewReader(encoded)
	case req.upload != nil:
		body = req.upload
	}
	r, err := http.NewRequestWithContext(ctx, req.method, base+req.path, body)
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	if req.upload != nil {
		r.ContentLength = req.upload.size
		r.Header.Set("Expect", "100-continue") // lets the server refuse the request before the client sends the body
	}
	return r, nil
}

// send sends an API request. The caller must close the body of the response.
func (c *Client) send(ctx context.Context, req request) (*http.Response, error) {
	r, err := req.http(ctx, c.base)
	if err != nil {
		return nil, err
	}
	r.Header.Set("User-Agent", api.OwnProgram) // appears in the history of changes
	if req.accept != "" {
		r.Header.Set("Accept", req.accept)
	}
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := c.http.Do(r)
	if err != nil {
		return nil, c.withPortHint(c.unreachableError(ctx, err))
	}
	if c.unconfirmed != nil && response.Header.Get(api.HeaderUnconfirmed) != "" {
		c.unconfirmed(api.Cause(response.Header.Get(api.HeaderAlone)))
	}
	if req.warning != nil {
		*req.warning = api.Warning(response.Header.Get(api.HeaderWarning))
	}
	return response, nil
}

func (c *Client) do(ctx context.Context, req request) (status int, text []byte, err error) {
	response, err := c.send(ctx, req)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	text, err = c.readUpTo(ctx, response, maxResponse)
	if err != nil {
		return 0, nil, err
	}
	return response.StatusCode, text, nil
}

// readUpTo reads the body of a response. A body of more than limit bytes is an error.
func (c *Client) readUpTo(ctx context.Context, response *http.Response, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(response.Body, limit+1))
	switch {
	case err != nil:
		return nil, c.unreachableError(ctx, err)
	case int64(len(text)) > limit:
		return nil, fmt.Errorf("%s returned more than %d bytes: is this the HTTP port of a namesrv?", c.base, limit)
	}
	return text, nil
}

// unreachableError returns the error for an API call that got no response: the error of ctx if ctx has ended, otherwise
// ErrUnreachable.
func (c *Client) unreachableError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%s: %w", c.base, context.Cause(ctx))
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // leave out the outer url.Error, whose text contains the whole URL
	}
	return fmt.Errorf("%w: %s: %w", ErrUnreachable, c.base, err)
}

// path returns an escaped URL path under /v1. It also escapes segments such as "..", because a server would interpret
// them as relative paths.
func path(segments ...string) string {
	var joined strings.Builder
	joined.WriteString("/v1")
	for _, segment := range segments {
		escaped := url.PathEscape(segment)
		if segment == "." || segment == ".." {
			escaped = strings.ReplaceAll(segment, ".", "%2E")
		}
		joined.WriteString("/" + escaped)
	}
	return joined.String()
}
