package register

import (
	"maps"
	"sync"
	"time"

	"namesrv/nameserver/interval"
)

const (
	disputeMemory = 2*interval.Max + interval.Default // two registrations, with a margin
	maxDisputes   = 100
)

// Dispute describes two brokers that take one broker ID from each other at each registration. The smaller address comes first.
type Dispute struct {
	Broker    string
	ID        int64
	Addresses [2]string
}

// disputes remembers who has lately taken a broker ID from whom. A broker that has moved takes it only once.
type disputes struct {
	mu    sync.Mutex                // this mutex guards the field below
	taken map[Dispute]*[2]time.Time // when each of the two addresses has last taken the ID
}

func (d *disputes) note(taker brokerID, holder string, now time.Time) {
	key, side := Dispute{taker.broker, taker.id, [2]string{taker.addr, holder}}, 0
	if holder < taker.addr {
		key.Addresses, side = [2]string{holder, taker.addr}, 1
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.taken, func(_ Dispute, at *[2]time.Time) bool { return min(now.Sub(at[0]), now.Sub(at[1])) > disputeMemory })
	if d.taken == nil {
		d.taken = make(map[Dispute]*[2]time.Time)
	}
	if d.taken[key] == nil && len(d.taken) < maxDisputes {
		d.taken[key] = new([2]time.Time)
	}
	if at := d.taken[key]; at != nil {
		at[side] = now
	}
}

// current returns the disputes in which both brokers have lately taken the ID, in any order.
func (d *disputes) current(now time.Time) (all []Dispute) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for key, at := range d.taken {
		if max(now.Sub(at[0]), now.Sub(at[1])) <= disputeMemory {
			all = append(all, key)
		}
	}
	return all
}

// Disputes returns the pairs of live brokers that claim one broker ID at this peer.
func (h *Handlers) Disputes() []Dispute { return h.Conflicts.disputes.current(time.Now()) }
