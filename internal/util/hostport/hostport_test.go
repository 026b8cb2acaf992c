package hostport

import (
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	tests := []struct {
		text                  string
		ok                    bool
		unspecified, loopback bool
		reachable             bool
	}{
		{"ns1:9875", true, false, false, true},
		{"[2001:db8::3]:9875", true, false, false, true},
		{":9875", true, true, false, false},
		{"0.0.0.0:9875", true, true, false, false},
		{"[::]:9875", true, true, false, false},
		{"localhost:9875", true, false, true, true},
		{"[::1]:0", true, false, true, false},
		{"9875", false, false, false, false},
		{"ns1:70000", false, false, false, false},
		{"a/b:1", false, false, false, false},
	}
	for _, tc := range tests {
		t.Run(tc.text, func(t *testing.T) {
			addr, err := Parse(tc.text)
			if err != nil {
				if tc.ok {
					t.Error(err)
				}
				return
			}
			if !tc.ok || addr.String() != tc.text {
				t.Errorf("Parse returned %s", addr)
			}
			if addr.Unspecified() != tc.unspecified || addr.Loopback() != tc.loopback || (addr.CheckReachable() == nil) != tc.reachable {
				t.Errorf("unspecified %v, loopback %v, reachable %v", addr.Unspecified(), addr.Loopback(), addr.CheckReachable())
			}
		})
	}
}

func TestIPv6WithoutBrackets(t *testing.T) {
	if _, err := Parse("2001:db8::3:9875"); err == nil || !strings.Contains(err.Error(), "[2001:db8::3]:9875") {
		t.Errorf("got %v", err)
	}
}
