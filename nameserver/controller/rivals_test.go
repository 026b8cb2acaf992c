package controller

import (
	"testing"
	"time"
)

// TestRivalsAreForgotten promises that a broker with a new address can count as in sync once its old address is silent,
// and not before.
func TestRivalsAreForgotten(t *testing.T) {
	r, m := newRivals(), member{"g", 2}
	const last = 9 * time.Second
	r.record(m, sender{addr: "old:1", origin: origin{host: "old"}}, last)
	for now := last; now < 5*rivalTime; now += time.Second {
		r.record(m, sender{addr: "new:1", origin: origin{host: "new"}}, now)
		if host, found := r.find(m, "new:1", now); found != (now < last+rivalTime) || found && host != "old" {
			t.Errorf("after %v: rival %q, found %v", now-last, host, found)
		}
	}
}
