package transport

import (
	"context"
	"sync"
)

// redialLimit makes sure that only one goroutine at a time dials a member that does not answer.
//
// In each election, Raft tries for up to 30 s to connect to such a member. Without this limit, many TLS handshakes
// could run at the same time, and use so much processor time that the election fails.
type redialLimit struct {
	mu sync.Mutex // this mutex guards the field below
	// silent contains a channel for each member that does not answer, by member ID. While one goroutine dials such a
	// member, the others wait for the channel. If the first goroutine gives up, it sends a value, and the goroutine
	// that receives the value dials next. When the member answers, the channel is closed, and all goroutines can dial.
	silent map[string]chan bool
}

// await must be called before a member is dialled. If another goroutine is already dialling this member without
// success, the method waits until the member answers, or until it is the caller's turn to dial. If the result is true,
// the caller must call dialEnded when it stops dialling.
func (r *redialLimit) await(ctx context.Context, member string) (mayDial bool, err error) {
	r.mu.Lock()
	silent := r.silent[member]
	r.mu.Unlock()
	if silent == nil {
		return false, nil
	}
	select {
	case mayDial = <-silent:
		return mayDial, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// markSilent must be called after a failed attempt to connect to a member. If the result is true, only the caller may
// now dial this member, and must call dialEnded afterwards. Otherwise, the caller must call redialLimit.await before it
// dials again.
func (r *redialLimit) markSilent(member string) (mayDial bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.silent[member] != nil {
		return false
	}
	if r.silent == nil {
		r.silent = make(map[string]chan bool)
	}
	r.silent[member] = make(chan bool)
	return true
}

// dialEnded must be called by the only goroutine that dials a silent member, when it stops dialling. If the member has
// answered, all waiting goroutines can dial at the same time. Otherwise, one of them dials next, and the others
// continue to wait.
func (r *redialLimit) dialEnded(member string, responded bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	silent := r.silent[member]
	if !responded {
		select {
		case silent <- true:
			return
		default:
		}
	}
	delete(r.silent, member)
	close(silent)
}

// isSilent reports whether a member is being dialed again after a failure.
func (r *redialLimit) isSilent(member string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.silent[member] != nil
}
