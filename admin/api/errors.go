package api

import (
	"context"
	"errors"
	"strings"
)

// Kind is the reason for a failed API call in a form that programs can use.
type Kind string

// Kinds of errors.
const (
	KindBadRequest   Kind = "bad_request"
	KindUnauthorized Kind = "unauthorized" // the token is missing or wrong
	KindForbidden    Kind = "forbidden"    // a browser sent the request for a page of another site, or the server has no token and the request does not name localhost
	KindNotFound     Kind = "not_found"
	KindTooLarge     Kind = "too_large"
	KindInternal     Kind = "internal"
	KindNoLeader     Kind = "no_leader" // there is no leader, and nothing was changed
	KindWaiting      Kind = "waiting"   // the peer waits until it is added to a cluster
	KindBusy         Kind = "busy"      // the peer has too many requests or subscribers
	KindRefused      Kind = "refused"   // the server refused the change, because it would do harm or makes no sense; nothing was changed
	KindTimeout      Kind = "timeout"   // the time limit was exceeded; if the call was a change, it is unknown whether the change was made
)

// Error is an error that a server has returned.
type Error struct {
	Kind    Kind   `json:"kind"`
	Message string `json:"error"`
	// Unreachable is set if a join was refused only because the name of the new peer does not resolve, or its port is silent.
	Unreachable bool `json:"unreachable,omitempty"`
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Is lets callers use errors.Is to compare an error from a server with errors such as ErrNoLeader.
func (e *Error) Is(target error) bool {
	switch target {
	case ErrNoLeader:
		return e.Kind == KindNoLeader || e.Kind == KindWaiting
	case context.DeadlineExceeded:
		return e.Kind == KindTimeout
	}
	return false
}

// ErrNoLeader means that the peer found no leader and therefore changed nothing. To compare the error of a client
// method with it, use errors.Is.
var ErrNoLeader = errors.New("no leader")

// NoSuchCall begins the message of the error for an unknown path.
const NoSuchCall = "no such call"

// IsUnknownCall reports whether a peer has answered that it does not know a call. This happens if the client is
// newer than the peer.
func IsUnknownCall(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && failed.Kind == KindNotFound && strings.HasPrefix(failed.Message, NoSuchCall)
}

// IsNotFound reports whether a peer has responded that something does not exist. An unknown call says nothing about
// the name in it.
func IsNotFound(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && failed.Kind == KindNotFound && !IsUnknownCall(err)
}
