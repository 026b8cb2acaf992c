package web

import (
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/history"
)

func TestLargeBrokerIsStopped(t *testing.T) {
	f := newFixture(1)
	f.register("shop", "other", "239.0.0.1:1", 0, makeNames("a", 600)...)
	f.register("shop", "large", "239.0.0.2:1", 0, makeNames("t", 702)...)
	f.register("shop", "spare", "239.0.0.3:1", 0, "a000", "a001")
	for broker, addr := range map[string]string{"large": "239.0.0.2:1", "spare": "239.0.0.3:1"} {
		l := f.State().Registered("shop", broker, addr)
		stop := fsm.Unregister(fsm.Key("shop", broker, addr), l.LogIndex)
		f.apply(stop.WithCause(history.Cause{Peer: "ns1"}))
	}
	server := f.serve(t, "")
	for path, want := range map[string][]string{
		"/":                    {"(702 without a route)"},
		"/brokers":             {"/brokers/large", "stopped"},
		"/topics?q=t701":       {"/topics/t701", "no route"},
		"/topics/t701":         {"lost its master", `Start <a class="name" href="/brokers/large">`},
		"/topics/a599":         {"Last seen: "},
		"/search?list=1&q=t70": {"/topics/t701"},
		"/search?list=1&q=t":   {"There may be more matches"},
	} {
		_, text := load(t, server, path)
		mustContain(t, text, want...)
	}
	for path, unwanted := range map[string]string{
		"/topics/t701": "/brokers/other", "/topics/a599": "/brokers/large", "/brokers": "/brokers/spare",
	} {
		if _, text := load(t, server, path); strings.Contains(text, unwanted) {
			t.Errorf("%s links to %s", path, unwanted)
		}
	}
}
