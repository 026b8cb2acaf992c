package views

import (
	"net/netip"
	"strings"
	"testing"
)

func setOf(entries ...Entry) *Set { return (*Set)(nil).With(entries) }

func TestOrderOfSources(t *testing.T) {
	s := setOf(Entry{"out", "10.0.0.1:10911", "exact:1"}, Entry{"out", "10.0.*:10911", "wide:2"}, Entry{"out", "10.0.0.*:10911", "narrow:3"}, Entry{"vpn", "*:*", "vpn:*"})
	tests := []struct {
		view, registered string
		declared         Declarations
		want             string
		source           Source
	}{
		{"out", "10.0.0.1:10911", "out=own:4", "exact:1", FromEntry},
		{"out", "10.0.0.2:10911", "out=own:4", "narrow:3", FromPattern},
		{"out", "10.0.1.2:10911", "", "wide:2", FromPattern},
		{"out", "10.1.0.2:10911", "vpn=other:5; out = own:4 ", "own:4", FromDeclaration},
		{"out", "10.1.0.2:10911", "vpn=other:5", "10.1.0.2:10911", FromRegistration},
		{"out", "10.1.0.2:10911", "out=:30911", "10.1.0.2:10911", FromRegistration},
		{"out", "10.1.0.2:10911", `out=a:1","0":"b:2`, "10.1.0.2:10911", FromRegistration},
		{"unknown", "10.0.0.1:10911", "", "10.0.0.1:10911", FromRegistration},
	}
	for _, tt := range tests {
		if got, source := s.Address(tt.view, tt.registered, tt.declared); got != tt.want || source != tt.source {
			t.Errorf("%+v: got %s from %s", tt, got, source)
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, tt := range [][4]string{ // pattern, its value, registered address, result
		{"*.brokers.mq.svc:10911", "*.mq.example.com:10911", "a-0.brokers.mq.svc:10911", "a-0.mq.example.com:10911"},
		{"*.brokers.mq.svc:10911", "*.mq.example.com:10911", "a-0.brokers.mq.svc:10912", ""},
		{"172.17.0.*:*", "host:*", "172.17.0.2:10921", "host:10921"},
		{"10.0.4.*:*", "203.0.113.*:*", "10.0.4.7:10911", "203.0.113.7:10911"},
		{"10.0.4.1:*", "host:*", "10.0.4.1:10921", "host:10921"},
		{"10.0.4.1:*", "host:*", "10.0.4.10:10921", ""},
		{"broker-*.mq:10911", "host:3091*", "broker-2.mq:10911", "host:30912"},
		{"broker-*.mq:10911", "host:3091*", "broker-12.mq:10911", ""}, // no port
		{"a*a:1", "x*:1", "a:1", ""},
		{"*:*", "[2001:db8::1]:*", "fd00:0:0:0:0:0:0:7:10911", "[2001:db8::1]:10911"},
	} {
		if err := CheckMapping(tt[0], tt[1]); err != nil {
			t.Error(err)
		}
		got, source := setOf(Entry{"v", tt[0], tt[1]}).Address("v", tt[2], "")
		if (source == FromRegistration) != (tt[3] == "") || tt[3] != "" && got != tt[3] {
			t.Errorf("%q: got %s from %s", tt, got, source)
		}
	}
}

func TestMistakesInMappings(t *testing.T) {
	for _, tt := range [][3]string{
		{"broker-a", "h:1", "neither a registered address"},
		{"10.0.0.0/8:10911", "h:1", "neither a registered address"},
		{"*.*:1", "h:1", "only one *"},
		{"a:1", "*:1", "no matching *"},
		{"a:1", "h:*", "no matching *"},
		{"a:1", "h", "HOST:PORT"},
		{"a:1", "h:65536", "HOST:PORT"},
		{"a:1", "h:1,g:2", "HOST:PORT"},
		{"a:1", "tcp://h:1", "HOST:PORT"},
		{"a:1", "0.0.0.0:1", "is a wildcard address"},
	} {
		if err := CheckMapping(tt[0], tt[1]); err == nil || !strings.Contains(err.Error(), tt[2]) {
			t.Errorf("%q: %v", tt, err)
		}
	}
}

func TestSelect(t *testing.T) {
	s := setOf(Entry{"all", From, "10.0.0.0/8,2001:db8::/32"}, Entry{"vpn", From, "10.8.0.0/16"})
	for _, tt := range [][3]string{
		{Default, "10.1.0.1", "all"}, {Default, "2001:db8::1", "all"}, {Default, "10.8.0.1", "vpn"}, {Default, "11.0.0.1", ""}, {"outside", "10.8.0.1", "outside"},
	} {
		if got := s.Select(tt[0], netip.MustParseAddr(tt[1])); got != tt[2] {
			t.Errorf("%q: got %q", tt, got)
		}
	}
}

func TestRemovals(t *testing.T) {
	a, b, c := Entry{"v", "a:1", "x:1"}, Entry{"v", "b:1", "y:1"}, Entry{"w", "a:1", "z:1"}
	s := setOf(a, b, c)
	if !s.With([]Entry{{View: "v", Key: "a:1"}}).Equal(setOf(b, c)) || !s.With([]Entry{{View: "v"}}).Equal(setOf(c)) {
		t.Error("the wrong entries were removed")
	}
	if setOf(c, Entry{View: "w", Key: "a:1"}) != nil || len(s.Entries()) != 3 {
		t.Error("an empty view stays, or a change has altered the old set")
	}
}

func TestSplitZone(t *testing.T) {
	for _, tt := range [][3]string{
		{"z1", "z1", ""}, {"a;b", "a;b", ""}, {"a=b", "a=b", ""}, {"outside=h:1", "", "outside=h:1"},
		{";outside=h:1", "", "outside=h:1"}, {"z1;outside=h:1;vpn=g:2", "z1", "outside=h:1;vpn=g:2"},
	} {
		if zone, declared := SplitZone(tt[0]); zone != tt[1] || string(declared) != tt[2] {
			t.Errorf("%q: got %q and %q", tt, zone, declared)
		}
	}
}
