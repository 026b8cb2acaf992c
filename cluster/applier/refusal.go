package applier

import "namesrv/cluster/clusterpb"

// Refuser is a [StateMachine] that lets the leader refuse a command without logging it.
type Refuser interface {
	// Refusal returns the result of a command that is not worth logging, or nil. It can run concurrently with Apply.
	// The leader may have been deposed, so the result must only make the sender check its own state and try again.
	Refusal(command []byte) (result []byte)
}

// Subjects is a [Refuser] that can tell in advance which commands will make each other not worth logging.
type Subjects interface {
	// Subject returns the key of the client that a command is about, or "".
	Subject(command []byte) string
}

// Subject returns "" for an entry that need not wait for any other.
func (a *Applier) Subject(e *clusterpb.Envelope) string {
	if app, ok := a.app.(Subjects); ok && e.Kind == clusterpb.Envelope_KIND_APP {
		return app.Subject(e.Payload)
	}
	return ""
}

// Refusal is the outcome of an entry that was not logged.
type Refusal struct {
	Result []byte
	Index  uint64 // a member that has applied this log entry sees the reason
}

// Refusal returns nil if an entry must be logged.
func (a *Applier) Refusal(e *clusterpb.Envelope) *Refusal {
	app, canRefuse := a.app.(Refuser)
	if !canRefuse || e.Kind != clusterpb.Envelope_KIND_APP {
		return nil
	}
	result := app.Refusal(e.Payload)
	if result == nil {
		return nil
	}
	a.applying.Lock() // the reason may be the entry that is being applied
	defer a.applying.Unlock()
	return &Refusal{Result: result, Index: a.Applied.Get()}
}
