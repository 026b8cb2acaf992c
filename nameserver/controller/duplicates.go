package controller

import (
	"hash/maphash"
	"sync"
	"time"
)

// duplicateTime is how long the controller remembers that an address has used a broker id.
const duplicateTime = defaultTimeout

// duplicateIDs notices when two addresses use the same broker id.
//
// A master reports the slaves that have every message by their ids, without addresses. If a client has taken the id of a
// running slave, such a report would allow that client to become master. The real slave keeps sending heartbeats, so the
// controller sees two addresses for one id, and can refuse the report.
type duplicateIDs struct {
	seed maphash.Seed

	mu            sync.Mutex        // this mutex guards the fields below
	recent, older map[member]idUses // recent replaces older after each duplicateTime, so that old entries expire without a search
	replacedAt    time.Duration
}

// idUses contains the newest request with a broker id, and the newest one that named a different address.
type idUses struct{ newest, other idUse }

// idUse is a heartbeat or registration that named a broker id.
type idUse struct {
	addrHash uint64        // stands for the broker's address, because a string from a request keeps the request in memory
	host     string        // host that has sent the request; "" if this idUse is empty
	at       time.Duration // time of arrival, on Heartbeats.clock
}

func newDuplicateIDs() *duplicateIDs {
	return &duplicateIDs{seed: maphash.MakeSeed(), recent: make(map[member]idUses)}
}

// record stores that a sender has used the id of the broker m.
func (d *duplicateIDs) record(m member, who sender, now time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now-d.replacedAt > duplicateTime {
		d.recent, d.older, d.replacedAt = make(map[member]idUses), d.recent, now
	}
	uses, next := d.usesLocked(m), idUse{maphash.String(d.seed, who.addr), who.host, now}
	if uses.newest.addrHash != next.addrHash {
		uses.other = uses.newest
	}
	uses.newest = next
	d.recent[m] = uses
}

// otherHost returns a host that has recently used the id of the broker m with another address than addr.
func (d *duplicateIDs) otherHost(m member, addr string, now time.Duration) (host string, found bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	uses := d.usesLocked(m)
	for _, u := range []idUse{uses.newest, uses.other} {
		if u.host != "" && u.addrHash != maphash.String(d.seed, addr) && now-u.at < duplicateTime {
			return u.host, true
		}
	}
	return "", false
}

func (d *duplicateIDs) usesLocked(m member) idUses {
	if uses, found := d.recent[m]; found {
		return uses
	}
	return d.older[m]
}
