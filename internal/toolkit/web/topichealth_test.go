package web

import (
	"testing"

	"namesrv/fsm"
)

func TestHealthOfOrderedTopic(t *testing.T) {
	f := newFixture(1)
	f.register("C", "a", "239.0.0.1:1", 0, "ledger", "a")
	f.apply(fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"}))
	f.apply(fsm.WipeWrite("a"))
	server := f.serve(t, "")
	for order, want := range map[string][2]string{
		"a:8":   {"read and write", "producers of an ordered topic ignore that"},
		"a:16":  {"some sends fail", "Some sends to ledger fail"},
		"a:8;b": {"unavailable", "is malformed"},
	} {
		f.apply(fsm.PutKV(fsm.OrderNamespace, "ledger", order))
		_, list := load(t, server, "/topics")
		mustContain(t, list, want[0])
		_, page := load(t, server, "/topics/ledger")
		mustContain(t, page, want[1])
	}
}
