package writes

import (
	"testing"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/internal/testutil/testmachine"
)

// refusingLeader is a Raft instance and a state machine that refuses every command.
type refusingLeader struct {
	Raft
	term, laterTerm uint64 // before and after the state machine is asked
	isCatchingUp    bool
}

func (l *refusingLeader) Term() uint64   { return l.term }
func (l *refusingLeader) IsLeader() bool { return !l.isCatchingUp }

func (l *refusingLeader) Refusal([]byte) []byte {
	l.term = l.laterTerm
	return []byte("refused")
}

func TestRefusalNamesAnEntryOfTheSendersTerm(t *testing.T) {
	for name, c := range map[string]struct {
		leader  refusingLeader
		refuses bool
	}{
		"established":       {refusingLeader{term: 2, laterTerm: 2}, true},
		"catching up":       {refusingLeader{term: 2, laterTerm: 2, isCatchingUp: true}, false},
		"deposed meanwhile": {refusingLeader{term: 2, laterTerm: 3}, false},
		"elected again":     {refusingLeader{term: 4, laterTerm: 4}, false},
	} {
		app := struct {
			applier.StateMachine
			applier.Refuser
		}{new(testmachine.List), &c.leader}
		w := New(t.Context(), Config{Raft: &c.leader, Applier: applier.New(app, "a", 0, nil)})
		w.Applier.StoreConfiguration(7, raft.Configuration{})
		got := w.refusal(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Term: 2})
		if (got != nil) != c.refuses || got != nil && got.Index != 7 {
			t.Errorf("%s: got %+v, want a refusal at index 7: %t", name, got, c.refuses)
		}
	}
}
