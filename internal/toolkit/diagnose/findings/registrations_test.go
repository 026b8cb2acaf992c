package findings

import (
	"strings"
	"testing"

	"namesrv/internal/peerreport"
	"namesrv/internal/settings"
)

func TestRefusedRegistrations(t *testing.T) {
	for _, tc := range []struct {
		limit     string
		maxTopics int64
		want      string
	}{
		{settings.MaxTopics, 1000, "\nnamesrv config set maxTopicsPerRegistration=100000\n"},
		{settings.MaxTopics, 300_000, "\nnamesrv config set maxTopicsPerRegistration=500000\n"},
		{settings.MaxTopics, 500_000, "cannot be raised further"},
		{settings.MaxTableBytes, 1000, "\nnamesrv config set maxTableBytes=7MiB\n"},
		{"", 1000, "correct the configuration of a"},
	} {
		s := &Input{Now: now, Peers: peers("n1", "n2", "n3"), MaxTopics: tc.maxTopics, MaxTableBytes: 4 << 20}
		refused := []peerreport.RefusedRegistration{{Broker: "a", Addr: "h:1", Remark: "too much", Limit: tc.limit}}
		s.Peers[0].RefusedRegistrations, s.Peers[1].RefusedRegistrations, s.Peers[2].Responded = refused, refused, false
		found := refusedRegistrations(s)
		if len(found) != 1 || !found[0].Blocks {
			t.Fatalf("%+v: found %+v", tc, found)
		}
		wantParts(t, found[0].Finding, "Cause: too much.", tc.want)
		s.Died = []DeadGroup{{Name: "a", Address: "h:1"}}
		if fix := deadBrokers(s)[0].Fix; strings.Contains(fix, "start a again") {
			t.Errorf("the broker is running, but the fix is %q", fix)
		}
	}
}
