package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestStatusTable(t *testing.T) {
	tests := []struct {
		name   string
		status api.Status
		want   string // expected line of the output
	}{
		{"a leader", api.Status{State: "leader"}, "last contact   this peer leads\n"},
		{"a follower", api.Status{State: "follower", LastContact: 312}, "last contact   with the leader 312 ms ago\n"},
		{"before any leader", api.Status{State: "candidate", LastContact: -1}, "last contact   never with a leader\n"},
		{"brokers", api.Status{Brokers: 7, Sessions: 5}, "brokers        7 addresses, 5 of them connected here\n"},
		{"the disk", api.Status{LogBytes: 4096, Snapshot: 9}, "log            4096 bytes, snapshot at index 9\n"},
		{"newest tables", api.Status{Linearizable: true}, "linearizable   yes\n"},
		{"old answers", api.Status{Unconfirmed: 3}, "linearizable   no; 3 responses since the start came from the last known state\n"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			var out strings.Builder
			statusTable(&out, tc.status)
			if !strings.Contains(out.String(), tc.want) {
				t.Errorf("no line %q in:\n%s", tc.want, &out)
			}
		})
	}
}
