package store

import (
	"errors"
	"fmt"

	"namesrv/cluster"
	"namesrv/internal/nameserver/reply"
	"namesrv/remoting/protocol"
)

// ErrRefused means that a request is invalid or would do harm. Nothing was changed, and the error text gives the
// reason.
var ErrRefused = errors.New("refused")

type refusal struct{ error }

func (r refusal) Unwrap() []error { return []error{r.error, ErrRefused} }

// Refused marks an error as ErrRefused without changing its text.
func Refused(err error) error { return refusal{err} }

// ErrOldKV refuses to read a KV setting while there is no leader, because the tables of this peer may be stale.
var ErrOldKV = fmt.Errorf("%w can be reached, and KV is not read from a state that may be old, unless the server runs with --on-no-leader serve", cluster.ErrNoLeader)

// ReadFailure returns the error answer to a read that failed because the replicated tables may be stale.
func ReadFailure(err error) *protocol.Command {
	switch {
	case errors.Is(err, ErrOldKV):
		return reply.Failure(reply.RemarkNotReady + ": " + ErrOldKV.Error())
	case errors.Is(err, cluster.ErrNoLeader):
		return reply.Failure(reply.RemarkNotReady + ": no leader can be reached")
	}
	return reply.FailureOf(err)
}
