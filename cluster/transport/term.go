package transport

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// maxTermJump is how far the term in a message can be above this member's own term before the message is refused. Raft
// adopts every higher term, but cannot elect a leader after the highest possible term. A single message with that term
// would therefore prevent elections for ever.
const maxTermJump = 1_000_000

// TermError is returned for a message with an absurd Raft term. The sender is broken or hostile, or the
// term on this member's own disk is damaged.
type TermError struct {
	From      string // member ID of the sender
	Term, Own uint64
}

func (e *TermError) Error() string {
	return fmt.Sprintf("term %d from member %s is too far ahead of the local term %d", e.Term, e.From, e.Own)
}

// termCheck refuses messages with an absurd term.
type termCheck struct {
	own  func() uint64
	warn func(subject, msg string, err error, args ...any)
}

// check returns an error if the term of another member cannot be right. A new member has term 0 and
// accepts any term.
func (c *termCheck) check(term uint64, from string) error {
	own := c.own()
	if own == 0 || term <= own || term-own <= maxTermJump {
		return nil
	}
	err := &TermError{From: from, Term: term, Own: own}
	c.warn("term", "ignored a Raft message with an absurd term", err, "from", from, "term", term, "own_term", own)
	return err
}

// checkMessage checks the term in a message from another member.
func (c *termCheck) checkMessage(rpc raft.RPC) error {
	var term uint64
	switch req := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		term = req.Term
	case *raft.RequestVoteRequest:
		term = req.Term
	case *raft.RequestPreVoteRequest:
		term = req.Term
	case *raft.InstallSnapshotRequest:
		term = req.Term
	}
	from := ""
	if h, ok := rpc.Command.(raft.WithRPCHeader); ok {
		from = string(h.GetRPCHeader().ID)
	}
	return c.check(term, from)
}
