package controller

import (
	"hash/maphash"
	"sync"
	"time"
)

// rivalTime is how long a request counts as evidence that a broker with its address uses a broker id.
const rivalTime = defaultTimeout

// rivals notices when two addresses use the same broker id.
//
// A master reports the slaves that have every message by their ids, without addresses. If a client has taken the id of a
// running slave, such a report would allow that client to become master. The slave still sends heartbeats, though.
type rivals struct {
	seed maphash.Seed

	mu            sync.Mutex // this mutex guards the fields below
	recent, older map[member]lastUses
	since         time.Duration // time at which the map recent was created
}

// lastUses contains the newest use of a broker id, and the newest one with a different address.
type lastUses [2]use

// use is a request in the name of a broker.
type use struct {
	addr uint64 // hash of the broker's address, because a string from a request keeps the request in memory
	host string // host that has sent the request; "" if there was none
	at   time.Duration
}

func newRivals() *rivals {
	return &rivals{seed: maphash.MakeSeed(), recent: make(map[member]lastUses)}
}

// record must be called when a request in the name of the broker m arrives.
func (r *rivals) record(m member, who sender, now time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now-r.since > rivalTime {
		r.recent, r.older, r.since = make(map[member]lastUses), r.recent, now
	}
	uses, next := r.usesLocked(m), use{maphash.String(r.seed, who.addr), who.host, now}
	if uses[0].addr != next.addr {
		uses[1] = uses[0]
	}
	r.recent[m] = lastUses{next, uses[1]}
}

// find returns a host that has recently used the id of the broker m with another address than addr.
func (r *rivals) find(m member, addr string, now time.Duration) (host string, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, u := range r.usesLocked(m) {
		if u.host != "" && u.addr != maphash.String(r.seed, addr) && now-u.at < rivalTime {
			return u.host, true
		}
	}
	return "", false
}

func (r *rivals) usesLocked(m member) lastUses {
	if uses, found := r.recent[m]; found {
		return uses
	}
	return r.older[m]
}
