package rpc

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
)

// Success returns a successful response that contains m.
func Success(m proto.Message) peer.Response {
	raw, err := proto.Marshal(m)
	if err != nil {
		return Failure(err, peer.StatusError)
	}
	return peer.Response{Payload: raw}
}

// Decode takes the results of a call, and decodes the response into m. If the call has failed or the response contains
// an error, it returns that error.
func Decode(r peer.Response, err error, m proto.Message) error {
	if err == nil {
		err = ErrorIn(r)
	}
	if err != nil {
		return err
	}
	return proto.Unmarshal(r.Payload, m)
}

// statusErrors lists the errors that a response can contain as a status code. The receiver converts the status back to
// the error, so that errors.Is also works there. If an error wraps several errors of this list, the first one in the
// list is sent.
var statusErrors = []struct {
	status peer.Status
	err    error
}{
	{peer.StatusInvalid, errs.ErrInvalidEntry},
	{peer.StatusTooNew, errs.ErrTooNew},
	{peer.StatusTooLarge, machine.ErrTooLarge},
	{peer.StatusNoLeader, errs.ErrNoLeader},
	{peer.StatusNoLeader, machine.ErrFenced}, // logged in another term without effect, so the sender may retry
	{peer.StatusLate, errs.ErrNoLeader},
	{peer.StatusUnknown, errs.ErrUnknownOutcome},
	{peer.StatusUnreachable, errs.ErrUnreachable},
	{peer.StatusSuspended, errs.ErrSuspended},
}

// Failure returns the response for a request that failed. The last parameter is the status for errors that
// statusErrors does not contain.
func Failure(err error, other peer.Status) peer.Response {
	var refused *errs.Error
	if errors.As(err, &refused) && errors.Is(refused, errs.ErrRefused) {
		if raw, err := json.Marshal(refused); err == nil {
			return peer.Response{Status: peer.StatusRefused, Payload: raw}
		}
	}
	for _, known := range statusErrors {
		if errors.Is(err, known.err) {
			return peer.Response{Status: known.status, Payload: []byte(strings.TrimPrefix(err.Error(), known.err.Error()))}
		}
	}
	return peer.Response{Status: other, Payload: []byte(err.Error())}
}

// ErrorIn returns the error in a response; nil if the request succeeded.
func ErrorIn(r peer.Response) error {
	switch r.Status {
	case peer.StatusOK:
		return nil
	case peer.StatusRefused:
		refused := &errs.Error{Kind: errs.ErrRefused}
		if err := json.Unmarshal(r.Payload, refused); err != nil {
			return fmt.Errorf("%w: %w", errs.ErrRefused, err)
		}
		return refused
	}
	text := string(r.Payload)
	for _, known := range statusErrors {
		if known.status != r.Status {
			continue
		}
		if text != "" && !strings.ContainsAny(text[:1], ": ") {
			text = ": " + text
		}
		return fmt.Errorf("%w%s", known.err, text)
	}
	return errors.New(text)
}
