package server

import (
	"testing"

	"namesrv/internal/util/hostport"
	"namesrv/server/config"
)

// TestAnnouncedListeners promises that a peer announces no host for a named listener if ports are forwarded to it.
func TestAnnouncedListeners(t *testing.T) {
	parse := func(text string) hostport.Addr {
		addr, err := hostport.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return addr
	}
	for _, c := range []struct{ listen, advertise, named, want string }{
		{"0.0.0.0:9876", "ns1:9876", "0.0.0.0:9877", "ns1"},
		{"0.0.0.0:9876", "ns1:9876", "[::]:9877", "ns1"},
		{"10.0.0.1:9876", "ns1:9876", "10.0.0.1:9877", "ns1"},
		{"0.0.0.0:9876", "ns1:9876", "10.0.4.1:9877", "10.0.4.1"},
		{"0.0.0.0:9876", "gateway:30876", "0.0.0.0:9877", ""},
	} {
		got := announcedListeners(&config.Config{Listen: parse(c.listen), Advertise: parse(c.advertise),
			NamedListeners: map[string]hostport.Addr{"brokers": parse(c.named)}})
		if len(got) != 2 || got[1].Name != "brokers" || got[1].Host != c.want || got[1].Port != 9877 {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
