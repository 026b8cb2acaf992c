package applier

import (
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/hashicorp/raft"
)

// ErrNoOutcome means that the log has not shown yet whether an entry is applied, or that a snapshot hides it.
var ErrNoOutcome = errors.New("the log does not show the outcome")

// OutcomeWatch finds the outcome of an entry in this member's own log, in case the leader is replaced before it reports it.
type OutcomeWatch struct {
	Done chan struct{} // closed when the outcome is final

	id     uint64 // tells the entry apart from identical commands
	term   uint64
	index  uint64
	result Result
}

// Outcome returns the index and the result of the entry if it has been applied. Otherwise, the result has the error
// [ErrFenced] if the entry's term has ended without it, or else [ErrNoOutcome].
func (w *OutcomeWatch) Outcome() (index uint64, res Result) {
	select {
	case <-w.Done:
		return w.index, w.result
	default:
		return 0, Result{Err: ErrNoOutcome}
	}
}

// OutcomeWatches holds the watches whose outcome is open.
type OutcomeWatches struct {
	mu   sync.Mutex // guards the fields below
	byID map[uint64]*OutcomeWatch
	term uint64 // of the last applied entry
}

// Add must be called before an entry is sent to the leader of a term. The caller must call [OutcomeWatches.Remove].
func (ws *OutcomeWatches) Add(term uint64) *OutcomeWatch {
	w := &OutcomeWatch{id: rand.Uint64() | 1, Done: make(chan struct{}), term: term} // other entries have the ID 0
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.byID == nil {
		ws.byID = make(map[uint64]*OutcomeWatch)
	}
	ws.byID[w.id] = w
	ws.fenceLocked(w)
	return w
}

// Remove ends a watch.
func (ws *OutcomeWatches) Remove(w *OutcomeWatch) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	delete(ws.byID, w.id)
}

// applied must be called for each applied entry, in the order of the log.
func (ws *OutcomeWatches) applied(l *raft.Log, id uint64, res Result) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if w := ws.byID[id]; w != nil && w.term == l.Term {
		w.index = l.Index
		ws.settleLocked(w, res)
	}
	if l.Term != ws.term {
		ws.term = l.Term
		for _, w := range ws.byID {
			ws.fenceLocked(w)
		}
	}
}

// skipped must be called when a snapshot has been installed.
func (ws *OutcomeWatches) skipped() {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.byID {
		ws.settleLocked(w, Result{Err: ErrNoOutcome})
	}
}

// fenceLocked settles a watch whose term is over. Terms never decrease along the log.
func (ws *OutcomeWatches) fenceLocked(w *OutcomeWatch) {
	if w.term < ws.term {
		ws.settleLocked(w, Result{Err: ErrFenced})
	}
}

func (ws *OutcomeWatches) settleLocked(w *OutcomeWatch, res Result) {
	w.result = res
	close(w.Done)
	delete(ws.byID, w.id)
}
