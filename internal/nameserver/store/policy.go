package store

import (
	"context"
	"errors"
)

// UpdatePolicy brings the tables, which contain the access policy, up to date. It leaves time for the request itself.
func (s *Store) UpdatePolicy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, mostOf(ctx))
	defer cancel()
	_, err := s.Raft.ReadIndex(ctx)
	return err
}

// admitsKey is the context key of a function that checks the access of the current request again.
type admitsKey struct{}

// WithRecheck returns the context for a request that was admitted under a policy that may be stale. Before the request
// writes to the Raft log, admits is called with current tables.
func WithRecheck(ctx context.Context, admits func() bool) context.Context {
	return context.WithValue(ctx, admitsKey{}, admits)
}

var errNewerPolicy = refusal{errors.New("the access policy has changed, and does not allow this request")}

// confirmAccess must succeed before a request writes to the Raft log. If the request was admitted under a policy that may
// be stale, confirmAccess updates the tables and checks it again.
func (s *Store) confirmAccess(ctx context.Context) error {
	admits, isUnsure := ctx.Value(admitsKey{}).(func() bool)
	if !isUnsure {
		return nil
	}
	if _, err := s.Raft.ReadIndex(ctx); err != nil {
		return err
	}
	if !admits() {
		return errNewerPolicy
	}
	return nil
}
