package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"namesrv/admin/api"
)

// statuses contains the HTTP status for each kind of error.
var statuses = map[api.Kind]int{
	api.KindBadRequest:   http.StatusBadRequest,
	api.KindUnauthorized: http.StatusUnauthorized,
	api.KindForbidden:    http.StatusForbidden,
	api.KindNotFound:     http.StatusNotFound,
	api.KindTooLarge:     http.StatusRequestEntityTooLarge,
	api.KindInternal:     http.StatusInternalServerError,
	api.KindNoLeader:     http.StatusServiceUnavailable,
	api.KindWaiting:      http.StatusServiceUnavailable,
	api.KindBusy:         http.StatusServiceUnavailable,
	api.KindRefused:      http.StatusConflict,
	api.KindTimeout:      http.StatusGatewayTimeout,
}

// failure returns an Error of the given kind with a formatted message.
func failure(kind api.Kind, format string, args ...any) *api.Error {
	return &api.Error{Kind: kind, Message: fmt.Sprintf(format, args...)}
}

// asError converts any error to an Error, which has an HTTP status. Unknown errors have
// KindInternal.
func asError(err error) *api.Error {
	var known *api.Error
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &tooLarge):
		return failure(api.KindTooLarge, "the body is longer than %d bytes", tooLarge.Limit)
	case errors.Is(err, context.DeadlineExceeded):
		return failure(api.KindTimeout, "request timed out: %v", err)
	}
	return failure(api.KindInternal, "%v", err)
}
