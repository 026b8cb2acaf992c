package clientcheck

import (
	"context"
	"strings"
	"testing"
)

func TestOnlyInvalidAddressesAreBlamed(t *testing.T) {
	for addr, want := range map[string]string{
		"fd00::1:10911":         "does not respond",
		"rmq_broker_1:10911":    "does not respond",
		"${HOST_IP}:10911":      "variable that was not expanded",
		"10.0.0.1 # main:10911": "contains a comment",
	} {
		if got := new(checker).classify(addr, context.DeadlineExceeded).text; !strings.Contains(got, want) {
			t.Errorf("%s %s, want %q", addr, got, want)
		}
	}
}
