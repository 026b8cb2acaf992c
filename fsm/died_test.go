package fsm

import (
	"slices"
	"testing"

	"namesrv/fsm/history"
)

// TestDied promises that a broker group counts as dead when all its brokers have died. It no longer counts as dead when
// one of them registers again, or when an administrator tells the name server to forget the group. A group whose
// brokers were shut down normally never counts as dead.
func TestDied(t *testing.T) {
	w := newWorld(t)
	check := func(when string, want ...string) {
		t.Helper()
		var got []string
		for _, e := range w.state().Died() {
			got = append(got, e.Broker)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: dead brokers %v, want %v", when, got, want)
		}
	}
	asked := history.Cause{Host: "10.0.0.7", Peer: "n1"}
	register := func(broker string, id int64, addr string) *Registration {
		r := reg(broker, id, addr)
		w.apply(WithCause(EncodeRegister(r), asked))
		return r
	}
	removal := func(r *Registration) []byte {
		key := Key(r.Cluster, r.Broker, r.Addr)
		return EncodeRemove([]Removal{{Key: key, Registered: w.state().LiveByKey(key).Registered, Why: "last connection closed"}})
	}
	master, slave, other := register("x", 0, "A"), register("x", 1, "B"), register("y", 0, "C")
	w.apply(removal(master))
	check("a slave is left")
	w.apply(removal(slave))
	check("master and slave have died", "x")
	w.apply(WithCause(removal(other), asked))
	check("another broker was stopped", "x")
	w.apply(WithCause(EncodeForgetLost("y"), asked))
	register("x", 0, "A")
	check("the broker is back")
	w.apply(removal(master))
	check("it has died again", "x")
	w.apply(WithCause(EncodeForgetLost("x"), asked))
	check("it was forgotten")
}
