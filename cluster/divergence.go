package cluster

import (
	"bytes"
	"fmt"
	"strconv"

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

// conflicts reports whether another member's entry would replace a committed one, or differs from one with the same term,
// which Raft would take for the same.
func conflicts(own, other *clusterpb.Position, committed uint64) bool {
	return differ(own, other) && (own.Index <= committed || own.Term == other.Term)
}

// Contradicts implements transport.LocalMember.
func (s *peerServer) Contradicts(p *clusterpb.Position) bool {
	rt := s.state.running.Load()
	if rt == nil {
		return false
	}
	committed := rt.committed() // before the entry, which can be replaced until it is committed
	return conflicts(rt.positionAt(p.GetIndex()), p, committed)
}

// loggedPrefix begins the timestamp of a request's PrevLogEntry. It is sent in the deprecated field Leader, which Raft
// ignores if the request has an Addr. Releases before 1.11.0 neither send nor read it.
const loggedPrefix = "logged "

// describePrevious adds the timestamp of PrevLogEntry to a request of this leader.
func describePrevious(rt *raftParts, req *raft.AppendEntriesRequest) {
	if rt == nil {
		return
	}
	if p := rt.positionAt(req.PrevLogEntry); p != nil && p.Term == req.PrevLogTerm {
		//lint:ignore SA1019 see loggedPrefix
		req.Leader = fmt.Append(nil, loggedPrefix, p.LoggedMillis)
	}
}

// positionsIn returns the leader's entries that a request identifies, in ascending order.
func positionsIn(req *raft.AppendEntriesRequest) (all []*clusterpb.Position) {
	//lint:ignore SA1019 see loggedPrefix
	if text, isDescribed := bytes.CutPrefix(req.Leader, []byte(loggedPrefix)); isDescribed {
		millis, _ := strconv.ParseInt(string(text), 10, 64) // 0 means unknown
		all = append(all, &clusterpb.Position{Index: req.PrevLogEntry, Term: req.PrevLogTerm, LoggedMillis: millis})
	}
	for _, entry := range req.Entries {
		all = append(all, positionOf(entry))
	}
	return all
}

// checkEntries retires this member if its log conflicts with a request's entries, or with the entry before them.
func checkEntries(rt *raftParts, req *raft.AppendEntriesRequest, stop *stopper) error {
	if rt == nil {
		return nil // a new member, whose log is empty
	}
	committed := rt.committed() // before the term, so that the leader of that term must have these entries
	if req.Term < rt.raft.CurrentTerm() {
		return nil
	}
	for _, p := range positionsIn(req) {
		if conflicts(rt.positionAt(p.Index), p, committed) {
			return stop.Retire(Contradicted, "the leader has another log entry %d, as after a restore of volumes", p.Index)
		}
	}
	return nil
}
