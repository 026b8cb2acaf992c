package register

import (
	"maps"
	"sync"
	"time"

	"namesrv/internal/nameserver/reginterval"
)

const (
	disputeMemory = 2*reginterval.Max + reginterval.Default // two registrations, with a margin
	maxDisputes   = 100

	// minRetakeGap separates a second takeover from concurrent requests that all saw the same previous holder.
	minRetakeGap = 5 * time.Second
)

// IDConflict describes two live brokers that claim one broker ID. The smaller address comes first. More brokers are
// reported as several pairs.
type IDConflict struct {
	Broker    string
	ID        int64
	Addresses [2]string
}

// idConflicts remembers who has lately taken a broker ID from whom. A broker that has moved takes it only once.
type idConflicts struct {
	mu    sync.Mutex            // guards the field below
	taken map[brokerID]takeover // each broker's latest takeover
}

type takeover struct {
	from       string // address of the previous holder
	at         time.Time
	heldBefore time.Time // when the taker was last seen with the ID before that; zero if never
}

func (c *idConflicts) note(taker brokerID, holder string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.taken, func(_ brokerID, t takeover) bool { return now.Sub(t.at) > disputeMemory })
	if c.taken == nil {
		c.taken = make(map[brokerID]takeover)
	}
	last, isKnown := c.taken[taker]
	if !isKnown && len(c.taken) >= maxDisputes {
		return
	}
	next := takeover{from: holder, at: now, heldBefore: last.heldBefore}
	if now.Sub(last.at) >= minRetakeGap { // it may have lost the ID through another peer
		next.heldBefore = last.at
	}
	for rival, t := range c.taken {
		displacedTaker := rival.broker == taker.broker && rival.id == taker.id && t.from == taker.addr
		if displacedTaker && t.at.After(next.heldBefore) {
			next.heldBefore = t.at
		}
	}
	c.taken[taker] = next
}

// current returns a dispute for each broker that has recently taken its ID back, in any order.
func (c *idConflicts) current(now time.Time) (all []IDConflict) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for taker, t := range c.taken {
		if now.Sub(t.heldBefore) <= disputeMemory {
			pair := [2]string{min(taker.addr, t.from), max(taker.addr, t.from)}
			all = append(all, IDConflict{taker.broker, taker.id, pair})
		}
	}
	return all
}

// Disputes returns the pairs of live brokers that claim one broker ID at this peer.
func (h *Handlers) Disputes() []IDConflict { return h.Conflicts.disputes.current(time.Now()) }
