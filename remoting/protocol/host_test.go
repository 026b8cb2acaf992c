package protocol

import "testing"

// TestHostOf promises that all addresses of an IPv6 /64 network count as one host. Otherwise, a client could avoid the
// limit for one host in the history by using a new address for each request.
func TestHostOf(t *testing.T) {
	for addr, want := range map[string]string{
		"192.0.2.1:1":                "192.0.2.1",
		"[::ffff:192.0.2.1]:1":       "192.0.2.1",
		"[2001:db8:0:1::1]:1":        "2001:db8:0:1::",
		"[2001:db8:0:1:ffff::2%x]:1": "2001:db8:0:1::",
		"[2001:db8:0:2::1]:1":        "2001:db8:0:2::",
		"localhost:1":                "",
		"192.0.2.1":                  "",
	} {
		if got := HostOf(addr); got != want {
			t.Errorf("%s: host %q, want %q", addr, got, want)
		}
	}
}
