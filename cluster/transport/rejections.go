package transport

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"
)

// rejectionLifetime is how long a rejection is reported if the member is not dialed again.
const rejectionLifetime = time.Minute

// rejections remembers the members to which the last dial failed with an [UntrustedError].
type rejections struct {
	mu       sync.Mutex // guards the field below
	byMember map[string]rejection
}

type rejection struct {
	text string
	at   time.Time
}

// record stores the result of a dial. A connection reset changes nothing, because it can overtake a TLS alert.
func (r *rejections) record(member string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if untrusted, ok := errors.AsType[*UntrustedError](err); ok && !IsSilent(err) {
		if r.byMember == nil {
			r.byMember = make(map[string]rejection)
		}
		r.byMember[member] = rejection{fmt.Sprintf("%.400s", untrusted.Error()), time.Now()}
	} else if err == nil || IsSilent(err) || IsUnresolved(err) {
		delete(r.byMember, member)
	}
}

// Rejections returns the errors of recent dials that failed because of a secret or certificate, by member ID.
func (n *Network) Rejections() map[string]string {
	r := &n.rejections
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byMember, func(_ string, last rejection) bool { return time.Since(last.at) > rejectionLifetime })
	texts := make(map[string]string)
	for member, last := range r.byMember {
		texts[member] = last.text
	}
	return texts
}
