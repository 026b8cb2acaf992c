package web

import (
	"strings"
	"testing"
	"time"
)

// A broker can be configured to register only once a minute.
func TestSilentLabel(t *testing.T) {
	for silence, want := range map[time.Duration]bool{time.Minute: false, 70 * time.Second: true} {
		f := newFixture(1)
		f.register("C", "a", "239.0.0.1:1", 0, "orders", "a")
		f.check()
		f.snapshot.Groups[0].Brokers[0].Seen = f.snapshot.Now.Add(-silence)
		server := f.serve(t, "")
		for _, path := range []string{"/brokers", "/brokers/a"} {
			if _, text := load(t, server, path); strings.Contains(text, "silent") != want {
				t.Errorf("%s after %v: has the label: %t, want %t", path, silence, !want, want)
			}
		}
	}
}
