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

var errNewerPolicy = refusal{errors.New("the access policy has changed, and does not allow this request")}

// confirmAccess must succeed before a request writes to the Raft log. If the request was admitted under a policy that may
// be stale, confirmAccess updates the tables and checks it again.
func (s *Store) confirmAccess(ctx context.Context) error {
	recheck := requestOf(ctx).Recheck
	if recheck == nil {
		return nil
	}
	if _, err := s.Raft.ReadIndex(ctx); err != nil {
		return err
	}
	if !recheck() {
		return errNewerPolicy
	}
	return nil
}
