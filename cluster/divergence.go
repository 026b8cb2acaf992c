package cluster

import (
	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
)

// Raft assumes that no disk goes back in time. If an operator restores volumes from snapshots that are seconds apart, two older
// members can go on without entries that a third has applied. Raft would replace these entries in its log, but not in its tables.
// So members compare their logs in each handshake, and with each request of a leader. The one that the majority contradicts retires.

// committed returns the index of the newest log entry that this member knows to be committed.
func (rt *raftParts) committed() uint64 { return max(rt.committedBefore, rt.raft.CommitIndex()) }

// positionAt returns nil if the log lacks the entry.
func (rt *raftParts) positionAt(index uint64) *clusterpb.Position {
	var entry raft.Log
	if index == 0 || index > rt.raft.LastIndex() || rt.store.GetLog(index, &entry) != nil {
		return nil
	}
	return positionOf(&entry)
}

func positionOf(entry *raft.Log) *clusterpb.Position {
	return &clusterpb.Position{Index: entry.Index, Term: entry.Term, LoggedMillis: max(entry.AppendedAt.UnixMilli(), 0)}
}

// differ reports whether two entries with one index are certainly not the same.
func differ(a, b *clusterpb.Position) bool {
	return a != nil && b != nil && (a.Term != b.Term || a.LoggedMillis != b.LoggedMillis && min(a.LoggedMillis, b.LoggedMillis) > 0)
}

// Committed implements transport.LocalMember.
func (s *peerServer) Committed() (*clusterpb.Position, bool) {
	rt := s.state.running.Load()
	if rt == nil {
		return nil, !s.wasMember
	}
	return rt.positionAt(rt.committed()), true
}

// Contradicts implements transport.LocalMember.
func (s *peerServer) Contradicts(p *clusterpb.Position) bool {
	rt := s.state.running.Load()
	return rt != nil && p.GetIndex() <= rt.committed() && differ(p, rt.positionAt(p.GetIndex()))
}

// checkEntries retires this member if the leader would replace a committed entry, or has another one with the same term, which
// Raft would take for the same.
func checkEntries(rt *raftParts, req *raft.AppendEntriesRequest, stop *stopper) error {
	if rt == nil {
		return nil // a new member, whose log is empty
	}
	committed := rt.committed() // before the term, so that the leader of that term must have these entries
	if req.Term < rt.raft.CurrentTerm() {
		return nil
	}
	for _, entry := range req.Entries {
		own := rt.positionAt(entry.Index)
		if own == nil {
			break
		}
		if differ(own, positionOf(entry)) && (entry.Index <= committed || entry.Term == own.Term) {
			return stop.Retire(Contradicted, "the leader has another log entry %d, as after a restore of volumes", entry.Index)
		}
	}
	return nil
}
