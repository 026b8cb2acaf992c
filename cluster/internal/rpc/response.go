package rpc

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/transport"
)

// Success returns a successful response that contains m.
func Success(m proto.Message) transport.Response {
	raw, err := proto.Marshal(m)
	if err != nil {
		return Failure(err, transport.StatusError)
	}
	return transport.Response{Payload: raw}
}

// Decode takes the results of a call, and decodes the response into m. If the call has failed or the response contains
// an error, it returns that error.
func Decode(r transport.Response, err error, m proto.Message) error {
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
	status transport.Status
	err    error
}{
	{transport.StatusInvalid, errs.ErrInvalidEntry},
	{transport.StatusTooNew, errs.ErrTooNew},
	{transport.StatusTooLarge, applier.ErrTooLarge},
	{transport.StatusNoLeader, errs.ErrNoLeader},
	{transport.StatusNoLeader, applier.ErrFenced}, // logged in another term without effect, so the sender may retry
	{transport.StatusLate, errs.ErrNoLeader},
	{transport.StatusUnknown, errs.ErrUnknownOutcome},
	{transport.StatusUnreachable, errs.ErrUnreachable},
	{transport.StatusSuspended, errs.ErrSuspended},
}

// Failure returns the response for a request that failed. The last parameter is the status for errors that
// statusErrors does not contain.
func Failure(err error, other transport.Status) transport.Response {
	var refused *errs.Error
	if errors.As(err, &refused) && errors.Is(refused, errs.ErrRefused) {
		if raw, err := json.Marshal(refused); err == nil {
			return transport.Response{Status: transport.StatusRefused, Payload: raw}
		}
	}
	for _, known := range statusErrors {
		if errors.Is(err, known.err) {
			return transport.Response{Status: known.status, Payload: []byte(strings.TrimPrefix(err.Error(), known.err.Error()))}
		}
	}
	return transport.Response{Status: other, Payload: []byte(err.Error())}
}

// ErrorIn returns the error in a response; nil if the request succeeded.
func ErrorIn(r transport.Response) error {
	switch r.Status {
	case transport.StatusOK:
		return nil
	case transport.StatusRefused:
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
