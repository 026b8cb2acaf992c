package findings

import (
	"strings"
	"testing"

	"namesrv/internal/settings"
)

func TestDifferentSettings(t *testing.T) {
	values := func(name string, all ...string) Input {
		list := peers("n1", "n2", "n3")
		for i, value := range all {
			list[i].Settings = map[string]string{name: value}
		}
		return Input{Peers: list}
	}
	testRule(t, differentSettings, []ruleTest{
		{"the same", values("a", "1", "1", "1"), nil},
		{"one differs", values("a", "1", "2", "1"), []string{"Peer n2 has a=2, but other peers have 1"}},
	})
	for name, want := range map[string]string{
		settings.NeedWaitForService: "run on n2: namesrv config set needWaitForService=true",
		settings.ReadConsistency:    "# restart n2 with the setting readConsistency=true, like the others",
	} {
		s := values(name, "true", "false", "true")
		if got := differentSettings(&s)[0].Fix; !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestSettingOfPeerOnSharedHost(t *testing.T) {
	fix := changeSetting(&Peer{ID: "n2", Admin: "127.0.0.1:29874"}, settings.NeedWaitForService, "true")
	wantParts(t, Finding{Fix: fix}.Finding, "run on n2: namesrv config set needWaitForService=true --admin 127.0.0.1:29874")
}
