package controller

import (
	"testing"
	"time"
)

// TestDuplicateIDExpires promises that a broker with a new address can count as in sync once its old address is silent,
// and not before.
func TestDuplicateIDExpires(t *testing.T) {
	r, m := newDuplicateIDs(), member{"g", 2}
	const last = 9 * time.Second
	r.record(m, sender{addr: "old:1", origin: origin{host: "old"}}, last)
	for now := last; now < 5*duplicateTime; now += time.Second {
		r.record(m, sender{addr: "new:1", origin: origin{host: "new"}}, now)
		if host, found := r.otherHost(m, "new:1", now); found != (now < last+duplicateTime) || found && host != "old" {
			t.Errorf("after %v: other host %q, found %v", now-last, host, found)
		}
	}
}
