package access

import (
	"strings"
	"testing"
)

func TestSummary(t *testing.T) {
	for text, want := range map[string]string{
		example: "mode enforce: read for everybody; broker (broker-*) with key brokers from 10.0.4.0/24; " +
			"broker with certificate old-brokers; admin at listener ops from 10.0.9.7/32",
		"mode: enforce": "everybody has every role",
		"mode: report\nallow: [{role: read, from: '::1 ::2 ::3 ::4'}]": "mode report: read from ::1/128, ::2/128, ::3/128, and 1 more",
		"allow:\n" + strings.Repeat("- role: read\n", 8):               "mode enforce: " + strings.Repeat("read for everybody; ", 6) + "and 2 more",
	} {
		if got := mustParse(t, text).Summary(); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}
