package cluster

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// logLines returns the log lines in a buffer, without their time, and empties the buffer.
func logLines(text *bytes.Buffer) []string {
	var lines []string
	for line := range strings.Lines(text.String()) {
		_, line, _ = strings.Cut(line, " ")
		lines = append(lines, strings.TrimSpace(line))
	}
	text.Reset()
	return lines
}

func TestChangesAreLoggedOnce(t *testing.T) {
	const member = raft.ServerID("n-2-ab")
	var text bytes.Buffer
	g := &eventLog{log: hclog.New(&hclog.LoggerOptions{Output: &text}), last: func() (term, index uint64) { return 3, 42 }, level: func() hclog.Level { return hclog.Info }, silent: make(map[raft.ServerID]bool)}
	g.elections = &electionWatch{wasIsolated: func() bool { return false }, lastSign: func(bool) time.Time { return time.Time{} }}
	late, responded := func() { g.heartbeatDone(member, false) }, func() { g.heartbeatDone(member, true) }
	leader := func(o raft.LeaderObservation) func() {
		return func() {
			if g.observe(&raft.Observation{Data: o}) {
				t.Error("the observation would be kept in a channel")
			}
		}
	}
	tests := []struct {
		name  string
		event func()
		want  []string
	}{
		{"a leader", leader(raft.LeaderObservation{LeaderID: "n1-cd", LeaderAddr: "ns1:9875"}), []string{"[INFO]  leader is known: leader=n1 member=n1-cd peer=ns1:9875 term=3 index=42"}},
		{"a member is down", late, []string{"[WARN]  a member does not answer heartbeats: node=n-2 member=n-2-ab index=42"}},
		{"still down", late, nil},
		{"up again", responded, []string{"[INFO]  a member answers heartbeats again: node=n-2 member=n-2-ab index=42"}},
		{"still up", responded, nil},
		{"down again", late, []string{"[WARN]  a member does not answer heartbeats: node=n-2 member=n-2-ab index=42"}},
		{"no leader", leader(raft.LeaderObservation{}), []string{"[INFO]  no leader is known: term=3 index=42"}},
		{"what the former leader knew is forgotten", responded, nil},
	}
	for _, tc := range tests {
		tc.event()
		if diff := cmp.Diff(tc.want, logLines(&text)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tc.name, diff)
		}
	}
}
