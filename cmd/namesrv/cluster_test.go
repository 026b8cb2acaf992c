package main

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestMembershipCommandsPrint(t *testing.T) {
	tests := []struct {
		name string
		args []string
		want string
		json string
	}{
		{
			name: "join", args: []string{"cluster", "join", "n4", "ns4:9875"},
			want: "n4 is a voter\nThe cluster now has 4 voters (previously 3) and tolerates 1 failure. A quorum requires 3 voters; 4 are reachable.\nWarning: use an odd number\n",
			json: `{"id":"n4","member":"n4-6c","outcome":"added","voters_before":3,"voters_after":4,"majority_before":2,"majority_after":3,"reachable":4,"warnings":["use an odd number"]}`,
		},
		{
			name: "join without waiting", args: []string{"cluster", "join", "n4", "ns4:9875", "--vote-timeout", "0s", "--replace"},
			want: "n4 has joined and will become a voter once it catches up; see: namesrv cluster members\n" +
				"The cluster will have 4 voters (previously 3) and tolerate 1 failure. A quorum requires 3 voters; 4 are reachable.\nWarning: use an odd number\n",
		},
		{
			name: "remove", args: []string{"cluster", "remove", "n3"},
			want: "removed n3 (n3-6c)\nThe cluster now has 2 voters (previously 3) and tolerates 0 failures. A quorum requires 2 voters; 2 are reachable.\n" +
				"Warning: use an odd number\n" +
				"To undo this, make sure that n3 is running with --on-removed wait, and run on n1:\n" +
				"  namesrv cluster join n3 ns3:9875\n",
		},
		{name: "transfer", args: []string{"cluster", "transfer", "n2"}, want: "n2 is now the leader\n"},
		{name: "transfer to anybody", args: []string{"cluster", "transfer"}, want: "leadership was transferred; see: namesrv cluster members\n"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			servePeer(t, "")
			if got := runProgram(t, tc.args...); got != (result{stdout: tc.want}) {
				t.Errorf("got %+v, want %q", got, tc.want)
			}
			if tc.json == "" {
				return
			}
			if got := runProgram(t, append(tc.args, "-o", "json")...); fmt.Sprint(decoded(t, tc.json)) != fmt.Sprint(decoded(t, got.stdout)) {
				t.Errorf("json: %+v", got)
			}
		})
	}
}

func TestMembershipCommandsFail(t *testing.T) {
	refused := &api.Error{Kind: api.KindRefused, Message: "refused: it is the last peer"}
	tests := []struct {
		name  string
		args  []string
		err   error
		code  int
		parts []string
	}{
		{"refused", []string{"cluster", "remove", "n1", "--force"}, refused, cliutil.ExitFailed, []string{"refused: it is the last peer"}},
		{"no leader", []string{"cluster", "join", "n4", "ns4:9875"}, api.ErrNoLeader, cliutil.ExitNoLeader, []string{"no leader", "cluster status"}},
		{"no address", []string{"cluster", "join", "n4", "9875"}, nil, cliutil.ExitUsage, []string{"PEER_ADDR", "HOST:PORT"}},
		{"no arguments", []string{"cluster", "join"}, nil, cliutil.ExitUsage, []string{"PEER_ADDR is missing"}},
		{"swapped arguments", []string{"cluster", "join", "ns4:9875", "n4"}, nil, cliutil.ExitUsage, []string{"not a node ID"}},
		{"bare IPv6", []string{"cluster", "join", "2001:db8::3:9875"}, nil, cliutil.ExitUsage, []string{"brackets"}},
		{"no id", []string{"cluster", "remove"}, nil, cliutil.ExitUsage, []string{"ID is missing"}},
		{"two ids", []string{"cluster", "transfer", "n1", "n2"}, nil, cliutil.ExitUsage, []string{`"n2"`}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			servePeer(t, "").err = tc.err
			runProgram(t, tc.args...).oneLine(t, tc.code, tc.parts...)
		})
	}
}

func TestJoinThatTakesTooLong(t *testing.T) {
	p := servePeer(t, "")
	p.slowVote = true
	runProgram(t, "cluster", "join", "n4", "ns4:9875", "--vote-timeout", "10ms").oneLine(t, cliutil.ExitTimeout, "not a voter after 10ms", "namesrv cluster members")
}

// A command that is repeated after Ctrl+C finds the peer a member already, but still has to wait for its vote.
func TestRepeatedJoinWaitsForTheVote(t *testing.T) {
	p := servePeer(t, "")
	p.slowVote, p.wasMember = true, true
	runProgram(t, "cluster", "join", "n4", "ns4:9875", "--vote-timeout", "10ms").oneLine(t, cliutil.ExitTimeout, "not a voter after 10ms")
}

func TestClusterHealth(t *testing.T) {
	p := servePeer(t, "")
	p.health = api.Health{Leader: "n1", Reasons: []string{"n2 (ns2:9875) cannot be reached", "writes are unavailable"}}
	runProgram(t, "cluster", "health").oneLine(t, cliutil.ExitFailed, "n2 (ns2:9875) cannot be reached", "writes are unavailable")
	got := runProgram(t, "cluster", "health", "-o", "json")
	if health, ok := decoded(t, got.stdout).(map[string]any); !ok || health["healthy"] != false || got.code != cliutil.ExitFailed {
		t.Errorf("in json: %+v", got)
	}
	p.health = api.Health{Healthy: true, Leader: "n1", Voters: 1, Reachable: 1, Warnings: []string{"only one voter"}}
	if got := runProgram(t, "cluster", "health"); got.code != cliutil.ExitDone || !strings.HasPrefix(got.stdout, "healthy: n1 is the leader, 1 of 1 voters are reachable\nWarning: ") {
		t.Errorf("a healthy one: %+v", got)
	}
	p.health = api.Health{Reasons: []string{"no leader is known to n1"}}
	runProgram(t, "cluster", "health").oneLine(t, cliutil.ExitNoLeader, "no leader is known")
}
