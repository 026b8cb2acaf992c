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
		settings.ReadConsistency:    "# restart n2 with readConsistency=true, like the others",
	} {
		s := values(name, "true", "false", "true")
		if got := differentSettings(&s)[0].Fix; !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

// reporting returns peers of this release. Each has the settings in a text such as "a=1 b=2".
func reporting(t *testing.T, all ...string) Input {
	list := peers("n1", "n2", "n3")
	for i, text := range all {
		given := make(map[string]string)
		for pair := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(pair, "=")
			given[name] = value
		}
		own, err := settings.Settings{}.With(given)
		if err != nil {
			t.Fatal(err)
		}
		list[i].Settings, list[i].Compared = own.ComparedByOldPeers(), own.Compared()
	}
	return Input{Peers: list}
}

func TestEverySettingIsCompared(t *testing.T) {
	const ignore = "accessIgnorePolicy=true"
	third := func(s Input, change func(*Peer)) Input {
		change(&s.Peers[2])
		return s
	}
	old, replica := func(p *Peer) { p.Compared = nil }, func(p *Peer) { p.Replica = true }
	const guarded = "changesFrom=10.0.0.0/8 tls.server.mode=Enforcing"
	ignores := func(id string) string { return "Peer " + id + " has " + ignore + ", but other peers have false" }
	testRule(t, differentSettings, []ruleTest{
		{"one ignores the policy", reporting(t, "", ignore, ""), []string{ignores("n2")}},
		{"most ignore the policy", reporting(t, ignore, ignore, ""), []string{ignores("n1"), ignores("n2")}},
		{"a replica ignores the policy", third(reporting(t, "", "", ignore), replica), []string{ignores("n3")}},
		{"a missing guard", reporting(t, "changesFrom=::1", "changesFrom=::1", ""),
			[]string{"Peer n3 has no value for changesFrom, but other peers have ::1"}},
		{"a missing file", reporting(t, "tls.server.certPath=/a", "", "tls.server.certPath=/c"),
			[]string{"Peer n2 has no value for tls.server.certPath, but other peers have a value"}},
		{"other spellings", reporting(t, "changesFrom=::1,::2 tls.server.mode=Permissive", "changesFrom=::2;::1",
			"changesFrom=::1,::2, tls.enable=FALSE"), nil},
		{"other hosts", reporting(t, "maxConnections=9 dataDir=/a", "backupDir=/b onRemoved=wait", "logLevel=debug"), nil},
		{"a replica", third(reporting(t, "changesFrom=::1", "changesFrom=::1", "tls.enable=true"), replica), nil},
		{"an unreachable peer", third(reporting(t, "", "", ignore), func(p *Peer) { p.Responded = false }), nil},
		{"an old peer", third(reporting(t, guarded, guarded, guarded), old), nil},
		{"beside an old peer", third(reporting(t, ignore, "", ""), old), []string{ignores("n1")}},
		{"an old peer differs", third(reporting(t, "", "", "needWaitForService=true"), old),
			[]string{"Peer n3 has needWaitForService=true, but other peers have false"}},
	})
}

// TestEachSettingIsClassified fails for a new setting until it is declared as per-peer, or has a described effect.
func TestEachSettingIsClassified(t *testing.T) {
	for _, key := range settings.All() {
		if hasEffect := effectOfDifference(key.Name) != ""; hasEffect != key.IsCompared() {
			t.Errorf("%s must be either in perPeer of package settings, or in effectOfDifference", key.Name)
		}
	}
}

func TestSettingOfPeerOnSharedHost(t *testing.T) {
	fix := changeSetting(&Peer{ID: "n2", Admin: "127.0.0.1:29874"}, settings.NeedWaitForService, "true")
	wantParts(t, Finding{Fix: fix}.Finding, "run on n2: namesrv config set needWaitForService=true --admin 127.0.0.1:29874")
}
