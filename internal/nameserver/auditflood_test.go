package nameserver

import (
	"strconv"
	"strings"
	"testing"

	"namesrv/cluster"
	"namesrv/remoting/protocol"
)

// TestFloodOfChangesIsNamedOnce promises that a client cannot fill the disk with log lines by repeating a change. The
// first line must name the client and the changed object.
func TestFloodOfChangesIsNamedOnce(t *testing.T) {
	t.Parallel()
	for _, tc := range wireChanges {
		t.Run(tc.name, func(t *testing.T) {
			r, c, log := newAuditedRig(t)
			for range 50 {
				c.want(protocol.Success, tc.code, tc.ext, []byte(tc.body)...)
			}
			target, _, _ := strings.Cut(tc.line, " topics=")
			checkFlood(t, log.lines(), target)
			if needsNoLeader(tc.name) {
				return
			}
			before := len(log.lines())
			r.raft.set(func(g *fakeRaft) { g.propose, g.confirm = cluster.ErrNoLeader, cluster.ErrNoLeader })
			for range 50 {
				c.want(protocol.SystemError, tc.code, tc.ext, []byte(tc.body)...)
			}
			if more := log.lines()[before:]; len(more) > 2 {
				t.Errorf("%d lines about 50 changes that failed: %q", len(more), more)
			}
		})
	}
}

// checkFlood checks the log after a client has sent the same change 50 times. The log must contain one to three lines
// about it, and the first line must name the client and the changed object.
func checkFlood(t *testing.T, lines []string, target string) {
	t.Helper()
	if len(lines) == 0 || len(lines) > 3 {
		t.Fatalf("%d lines about 50 equal changes, want 1 to 3: %q", len(lines), lines)
	}
	if first := withoutClient(t, lines[0]); !strings.HasPrefix(first, target) {
		t.Errorf("%s, want %s", first, target)
	}
}

// TestFloodOfDifferentChanges promises that a client cannot fill the disk with log lines by changing a different key
// each time.
func TestFloodOfDifferentChanges(t *testing.T) {
	_, c, log := newAuditedRig(t)
	const changes, most = 1200, 1000
	for i := range changes {
		c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": "ns", "key": strconv.Itoa(i), "value": "v"})
	}
	if n := len(log.lines()); n < most || n == changes {
		t.Errorf("%d lines about %d changes, want %d", n, changes, most)
	}
}

// TestFloodOfMasters promises that a client cannot fill the disk with log lines by creating groups of brokers in controller mode.
func TestFloodOfMasters(t *testing.T) {
	r := newControllerRig(t, 2)
	const groups, most = 1200, 1050
	for i := range groups {
		who := fields{"clusterName": "c", "brokerName": strconv.Itoa(i), "brokerId": "1", "brokerAddress": "host:1"}
		r.brokers[0].want(protocol.Success, protocol.ControllerRegister, who)
	}
	if n := len(r.log.since(0)); n > most || n < 10 {
		t.Errorf("%d lines about %d groups, want at most %d", n, groups, most)
	}
}

// TestFloodOfWrongSettings promises that a client cannot fill the disk with warnings about values of the wrong type.
func TestFloodOfWrongSettings(t *testing.T) {
	t.Parallel()
	log := new(logText)
	c := newRig(t, logTo(log)).dial()
	for i := range 50 {
		c.call(protocol.UpdateNamesrvConfig, nil, []byte("waitSecondsForService=x"+strconv.Itoa(i))...)
	}
	if lines := log.warnings(); len(lines) != 1 {
		t.Errorf("%d warnings, want 1: %q", len(lines), lines)
	}
}
