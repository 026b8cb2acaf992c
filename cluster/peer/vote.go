package peer

import "github.com/hashicorp/raft"

// Candidate is a member that asks for a vote or a pre-vote.
type Candidate struct {
	ID                  raft.ServerID
	LastTerm, LastIndex uint64 // term and index of its last log entry
}

// admitCandidate puts the ID from TransportConfig.VoterFor into a request for a vote or a pre-vote.
//
// hashicorp/raft refuses a candidate that has no vote in the receiver's configuration. A member that has missed the
// promotion of the candidate can only learn of it from a leader, so a majority that needs this member would never elect one.
// Raft uses the ID for nothing but this check, and stores the vote under the candidate's address. The rules on which safety
// depends still apply: one vote in each term, and none for an older log.
func (t *Transport) admitCandidate(rpc raft.RPC) {
	switch req := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		req.ID = []byte(t.cfg.VoterFor(Candidate{raft.ServerID(req.ID), req.LastLogTerm, req.LastLogIndex}))
	case *raft.RequestPreVoteRequest:
		req.ID = []byte(t.cfg.VoterFor(Candidate{raft.ServerID(req.ID), req.LastLogTerm, req.LastLogIndex}))
	}
}
