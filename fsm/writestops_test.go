package fsm

import "testing"

// TestWriteStops promises that WriteStops tells why producers cannot write to a broker: because it is drained, or else
// because its write permission was removed.
func TestWriteStops(t *testing.T) {
	w := newWorld(t)
	check := func(when, want string) {
		t.Helper()
		got := ""
		if e := w.state().WriteStops()["x"]; e != nil {
			got = e.Why
		}
		if got != want {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
	}
	w.apply(RegisterBroker(reg("x", 0, "A")))
	check("at first", "")
	w.apply(WipeWrite("x"))
	check("without the permission", whyWriteRemoved)
	w.apply(PutKV(DrainNamespace, "x", "drained"))
	check("drained", "a program drained the broker")
	w.apply(DeleteKV(DrainNamespace, "x"))
	check("not drained any more", whyWriteRemoved)
}
