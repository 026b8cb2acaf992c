package fsm

import (
	"cmp"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
)

// Proposal is a command that has not been encoded for the Raft log yet.
type Proposal struct {
	message *fsmpb.Command // only a registration has its own version
	cause   history.Cause
}

// WithCause adds which client has requested the command. The history of changes shows this client.
func (p Proposal) WithCause(c history.Cause) Proposal {
	p.cause = c
	return p
}

// Encode returns the log entry for a cluster with the given feature level. It does not check the size, but package
// cluster refuses an entry above [MaxCommand].
func (p Proposal) Encode(level uint32) []byte {
	version := cmp.Or(p.message.Version, VersionAt(level))
	return marshal(&fsmpb.Command{Version: version, Cause: storeCause(p.cause), Kind: p.message.Kind})
}

func propose(m *fsmpb.Command) Proposal { return Proposal{message: m} }

func storeCause(c history.Cause) *fsmpb.Cause {
	if c == (history.Cause{}) {
		return nil
	}
	return &fsmpb.Cause{Client: c.Client, Host: c.Host, Program: c.Program, Peer: c.Peer}
}

func loadCause(m *fsmpb.Cause) history.Cause {
	return history.Cause{Client: m.GetClient(), Host: m.GetHost(), Program: m.GetProgram(), Peer: m.GetPeer()}
}
