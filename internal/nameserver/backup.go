package nameserver

import (
	"context"
	"fmt"
	"io"
	"maps"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/fsm/preview"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/clientwait"
)

// Save writes a backup of all replicated tables and settings. The backup includes all changes that were committed
// before the call. It also includes every log entry up to the returned index, and possibly later ones.
func (s *Service) Save(ctx context.Context, from fsm.SnapshotOrigin, to io.Writer) (index uint64, err error) {
	if _, err := s.Raft.ReadIndex(ctx); err != nil {
		return 0, err
	}
	from.Index = s.Raft.Applied() // read the index before the tables, so that the tables contain at least all log entries up to the index
	return from.Index, s.Tables.State().WithoutHistory().WriteSnapshot(to, from)
}

// AllKV returns the keys and values of every KV namespace. The result is linearizable.
func (s *Service) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	if _, err := s.Raft.ReadIndex(ctx); err != nil {
		return nil, err
	}
	all := make(map[string]map[string]string)
	for ns := range s.Tables.State().Namespaces() {
		all[ns.Name] = maps.Collect(ns.All())
	}
	return all, nil
}

// RestoreResult says what the method Restore has restored.
type RestoreResult struct {
	Addresses     int  // number of broker addresses in the restored tables
	RoutesLeftOut bool // topic routes were not restored, because they are too large for one log entry; brokers register them again
}

// Restore replaces all replicated tables and settings by those of a backup that Save made. Most backups fit into one
// Raft log entry, which takes effect at all peers or at none.
//
// After ErrRefused and cluster.ErrNoLeader, nothing has changed. After cluster.ErrUnknownOutcome, the backup may have
// been restored as a whole, in part or not at all. The caller can then call Restore again.
func (s *Service) Restore(ctx context.Context, backup []byte) (RestoreResult, error) {
	now := s.Tables.State()
	saved, _, err := fsm.ReadBackup(backup, max(now.Settings().MaxTableBytes, now.Bytes()))
	if err != nil {
		return RestoreResult{}, fmt.Errorf("%w: %w", store.ErrRefused, err)
	}
	if now, err = s.UpToDate(ctx); err != nil {
		return RestoreResult{}, err
	}
	saved = saved.KeepingController(now)
	restore, err := fsm.NewRestore(saved)
	if err != nil {
		return RestoreResult{}, fmt.Errorf("%w: %w", store.ErrRefused, err)
	}
	command := restore.Proposal(preview.Summary(preview.Restore(now, saved), restore.RoutesLeftOut))
	result := RestoreResult{Addresses: saved.Counts().Addresses, RoutesLeftOut: restore.RoutesLeftOut}
	if !restore.KVLeftOut {
		saved = nil // frees one copy of the tables before the log entry is decoded into another
	}
	before := now.Restored()
	if _, err := s.ChangeOrFail(ctx, command, func(st *fsm.State) bool { return st.Restored() != before }); err != nil {
		return RestoreResult{}, err
	}
	if restore.KVLeftOut {
		if err := s.restoreKV(clientwait.Always(ctx), saved); err != nil {
			return RestoreResult{}, fmt.Errorf("%w: the KV table was only partially restored: %v", cluster.ErrUnknownOutcome,
				err)
		}
	}
	return result, nil
}

// restoreKV restores a KV table that is too large for one log entry, key by key.
func (s *Service) restoreKV(ctx context.Context, saved *fsm.State) error {
	for command := range s.Tables.State().KVCommands(saved) {
		if _, err := s.ChangeOrFail(ctx, command, nil); err != nil {
			return err
		}
	}
	return nil
}

// RecordMember adds an event to the replicated history of changes: a server has joined the Raft cluster, was removed,
// or was asked to leave. If this fails, the error is only logged.
func (s *Service) RecordMember(ctx context.Context, node, change string) {
	if _, err := s.ChangeOrFail(clientwait.Always(ctx), fsm.RecordMemberChange(node, change), nil); err != nil {
		s.log.Warn("failed to record a membership change in the event history", "node", node, "change", change,
			"error", err)
	}
}
