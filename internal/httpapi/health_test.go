package httpapi

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestJudge(t *testing.T) {
	member := func(id string, change func(*api.Member)) api.Member {
		m := api.Member{ID: id, Peer: id + ":9875", Voter: true, Reachable: true, Version: "1"}
		if change != nil {
			change(&m)
		}
		return m
	}
	down := func(m *api.Member) { m.Reachable = false }
	up := func(ids ...string) (list []api.Member) {
		for _, id := range ids {
			list = append(list, member(id, nil))
		}
		return list
	}
	tests := []struct {
		name     string
		leader   string
		members  []api.Member
		reasons  []string // expected parts of the reasons why the cluster is unhealthy, in order; none if it is healthy
		warnings []string
	}{
		{"three of three", "n1", up("n1", "n2", "n3"), nil, nil},
		{"one", "n1", up("n1"), nil, []string{"only one voter"}},
		{"two", "n1", up("n1", "n2"), []string{"2 of 2 voters can be reached and 2 are needed: if one more fails"}, nil},
		{"four", "n1", up("n1", "n2", "n3", "n4"), nil, []string{"use an odd number"}},
		{"no leader", "", up("n1", "n2", "n3"), []string{"no leader is known to n1"}, nil},
		{"a failed disk", "n1", append(up("n1", "n2"), api.Member{ID: "n3", Voter: true, Suspended: true}), []string{"n3 cannot write to its disk", "2 of 3 voters are operational"}, nil},
		{"one down", "n1", append(up("n1", "n2"), member("n3", down)), []string{"n3 (n3:9875) cannot be reached from n1", "if one more fails"}, nil},
		{"one of five down", "n1", append(up("n1", "n2", "n3", "n4"), member("n5", down)), []string{"n5 (n5:9875) cannot be reached from n1"}, nil},
		{"two down", "n1", append(up("n1"), member("n2", down), member("n3", down)), []string{"n2", "n3", "writes are unavailable"}, nil},
		{"a little behind", "n1", append(up("n1", "n2"), member("n3", func(m *api.Member) { m.Lag = lagLimit })), nil, nil},
		{"far behind", "n1", append(up("n1", "n2"), member("n3", func(m *api.Member) { m.Lag = lagLimit + 1 })), []string{"n3 is 1001 log entries behind"}, nil},
		{"a newcomer", "n1", append(up("n1", "n2", "n3"), member("n4", func(m *api.Member) { m.Voter, m.Lag = false, 9 })), nil, []string{"n4 is not a voter yet"}},
		{"an upgrade", "n1", append(up("n1", "n2"), member("n3", func(m *api.Member) { m.Version = "2" })), nil, []string{"different versions: 1, 2"}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			h := healthOf(api.Status{ID: "n1", Leader: tc.leader}, tc.members)
			if h.Healthy != (len(tc.reasons) == 0) {
				t.Errorf("healthy is %v", h.Healthy)
			}
			wantParts(t, "reasons", tc.reasons, h.Reasons)
			wantParts(t, "warnings", tc.warnings, h.Warnings)
		})
	}
}

func wantParts(t *testing.T, what string, want, got []string) {
	t.Helper()
	if len(want) != len(got) {
		t.Errorf("%s %q, want %q", what, got, want)
		return
	}
	for i := range want {
		if !strings.Contains(got[i], want[i]) {
			t.Errorf("%s: %q lacks %q", what, got[i], want[i])
		}
	}
}

func TestLostReplicaIsOnlyAWarning(t *testing.T) {
	voter := api.Member{Voter: true, Reachable: true}
	members := []api.Member{voter, voter, voter, {ID: "r1", Replica: true}, {ID: "r2", Replica: true, Reachable: true}}
	if h := healthOf(api.Status{Leader: "n1"}, members); !h.Healthy || h.Voters != 3 || len(h.Warnings) != 1 {
		t.Errorf("%+v, want a healthy cluster with one warning", h)
	}
}
