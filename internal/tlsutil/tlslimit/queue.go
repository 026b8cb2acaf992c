package tlslimit

import (
	"container/list"
	"runtime"
	"sync"
	"time"
)

// presenceCheck is how often a waiting handshake checks whether its client has left.
const presenceCheck = time.Second

// maxTurns returns how many handshakes of one port may be runnable at once. On a busy peer, a turn mostly waits in Go's
// run queue behind every active connection, so a single one would starve new clients. In a storm, each turn delays
// Raft's goroutines by about a millisecond.
func maxTurns() int { return 16 * max(1, runtime.GOMAXPROCS(0)/2) }

// Queue limits how many handshakes of one port compete for the processors. A handshake takes a turn whenever it has
// received data, and ends the turn before it uses the network again, so a slow or silent client holds none.
//
// Handshakes that have had a turn go first. Of the others, the newest goes first: under overload, the oldest client is
// about to give up, and serving it first could waste every turn.
//
// The zero value is ready for use. Each port needs its own, so that peers do not wait behind clients.
type Queue struct {
	mu        sync.Mutex // guards the fields below
	computing int        // turns in progress
	begun     list.List  // of chan struct{}: waiting handshakes that have had a turn, the oldest first
	fresh     list.List  // the other waiting handshakes, the newest first
}

// takeFirst waits for the first turn of a handshake. It returns false, without a turn, if the client has left.
func (q *Queue) takeFirst(isThere func() bool) bool {
	granted, place := q.enqueue(q.fresh.PushFront)
	for {
		select {
		case <-granted:
			yield()
			if isThere() {
				return true
			}
			q.release()
			return false
		case <-time.After(presenceCheck):
			if !isThere() && q.cancel(place, granted) {
				return false
			}
		}
	}
}

// takeNext waits for a later turn. The client may have left, because its last message can be followed by a request.
func (q *Queue) takeNext() {
	granted, _ := q.enqueue(q.begun.PushBack)
	<-granted
	yield()
}

// yield lets other goroutines run at the beginning of a turn. With one processor, each handshake would otherwise find
// a turn free, and they would all wait in the run queue.
func yield() { runtime.Gosched() }

func (q *Queue) enqueue(push func(any) *list.Element) (granted chan struct{}, place *list.Element) {
	q.mu.Lock()
	defer q.mu.Unlock()
	granted = make(chan struct{})
	place = push(granted)
	q.grantLocked()
	return granted, place
}

// cancel stops waiting for a first turn. It returns false if the turn has just been granted.
func (q *Queue) cancel(place *list.Element, granted chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-granted:
		return false
	default:
		q.fresh.Remove(place)
		return true
	}
}

// release ends a turn.
func (q *Queue) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.computing--
	q.grantLocked()
}

func (q *Queue) grantLocked() {
	limit := maxTurns()
	for _, waiting := range []*list.List{&q.begun, &q.fresh} {
		for waiting.Len() > 0 && q.computing < limit {
			q.computing++
			close(waiting.Remove(waiting.Front()).(chan struct{}))
		}
	}
}
