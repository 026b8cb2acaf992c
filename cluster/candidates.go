package cluster

import (
	"strconv"

	"github.com/hashicorp/raft"

	"namesrv/cluster/peer"
)

// voterFor returns the ID under which Raft gets a candidate's request for a vote.
//
// A member becomes a candidate only if it is a voter in its own log. If this log is newer than ours, our configuration
// may be outdated, and must not exclude the candidate. It then gets the ID of any voter that we know. All other
// candidates keep their ID, so that a removed member with an old log cannot raise the term.
func (n *Node) voterFor(c peer.Candidate) raft.ServerID {
	voters := n.members().Voters()
	if len(voters) == 0 || voters.Has(string(c.ID)) || !hasNewerLog(c, n.raft()) {
		return c.ID
	}
	return voters[0].ID
}

// hasNewerLog reports whether the log of a candidate is more up to date than both the log and the snapshot of r.
func hasNewerLog(c peer.Candidate, r *raft.Raft) bool {
	stats := r.Stats() // Raft has no other source for the term of its last entry
	for _, last := range []string{"last_log", "last_snapshot"} {
		term, _ := strconv.ParseUint(stats[last+"_term"], 10, 64)
		index, _ := strconv.ParseUint(stats[last+"_index"], 10, 64)
		if c.LastTerm < term || c.LastTerm == term && c.LastIndex <= index {
			return false
		}
	}
	return true
}
