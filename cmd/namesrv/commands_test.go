package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
)

func TestCommandsPrint(t *testing.T) {
	const nothingRestored = `{"broker":"b","created":0,"forgotten":0,"positioned_groups":[],"refused":[],"warnings":[]}`
	tests := []struct {
		name   string
		args   []string
		want   string // expected text output; "" if the test case only compares JSON
		stderr string
		json   string // expected output with -o json
	}{
		{
			name: "members", args: []string{"cluster", "members"},
			want: "ID  ROLE     REACHABLE  LAG  PEER      CLIENT\n" +
				"n1  leader   yes        0    ns1:9875  ns1:9876\n" +
				"n2  -        no         -    ns2:9875  -\n" +
				"n3  joining  no         -    ns3:9875  -\n",
		},
		{name: "kv get", args: []string{"kv", "get", "NS", "k"}, want: "v\n", json: `{"namespace":"NS","key":"k","value":"v"}`},
		{name: "kv list", args: []string{"kv", "list", "NS"}, want: "KEY  VALUE\na    1\nk    v\n", json: `{"a":"1","k":"v"}`},
		{name: "namespaces", args: []string{"kv", "list"}, want: "NAMESPACE  KEYS\nNS         2\n", json: `{"NS":2}`},
		{name: "topic list", args: []string{"topic", "list"}, want: "TopicA\n\"bad\\x1b[2Jname\"\n", json: `["TopicA","bad\u001b[2Jname"]`},
		{
			name: "topic route", args: []string{"topic", "route", "%RETRY%g/中"},
			want: "BROKER    READ QUEUES  WRITE QUEUES  PERMISSION\nbroker-a  8            6             R-\n\n" +
				"BROKER    CLUSTER  ID  ADDRESS\nbroker-a  C        0   h:1\nbroker-a  C        2   h:2\nbroker-a  C        10  h:3\n",
			json: `{"brokerDatas":[{"brokerAddrs":{"10":"h:3","2":"h:2","0":"h:1"},"brokerName":"broker-a","cluster":"C"}],` +
				`"queueDatas":[{"brokerName":"broker-a","perm":4,"readQueueNums":8,"writeQueueNums":6,"topicSysFlag":0}]}`,
		},
		{
			name: "broker list", args: []string{"broker", "list"},
			want: "BROKER    ID  ADDRESS  VERSION  TOPICS  WRITE  HEARTBEAT  CONNECTED  PEERS\n" +
				"broker-a  0   h:1      5.5.0    3       yes    5s         2h         n1,n2\n",
			json: `[{"name":"broker-a","cluster":"C","zone":"","acting_master":false,"id":0,"address":"h:1","timeout_ms":120000,` +
				`"data_version":{"state_version":0,"timestamp":0,"counter":0},"registered":42,"peers":["n1","n2"],` +
				`"version":"5.5.0","topics":5,"user_topics":3,"write_topics":2,"drained":false,"last_heartbeat_ms":5000,"connected_ms":7200000}]`,
		},
		{
			name: "client list", args: []string{"client", "list"},
			want: "ADDRESS  LANGUAGE  VERSION  TOPICS                           LAST REQUEST  CONNECTED  PEER\n" +
				"h:4242   JAVA      5.5.0    TopicA,TopicB,TopicC and 1 more  5s            yes        n1\n\n" +
				"1 current client\n" +
				"n1 has been tracking clients since 2026-01-02 03:04:05\nn2 did not respond, so its clients are not listed\n",
		},
		{name: "unused topics", args: []string{"topic", "list", "--unused", "30m"}, want: "TopicA\n", json: `["TopicA"]`},
		{
			name: "unknown topics", args: []string{"client", "list", "--unknown"},
			want: "ADDRESS  LANGUAGE  VERSION  TOPICS  LAST REQUEST  CONNECTED  PEER\nh:4242   JAVA      5.5.0    Typo    5s            yes        n1\n\n" +
				"1 current client\n" +
				"n1 has been tracking clients since 2026-01-02 03:04:05\nn2 did not respond, so its clients are not listed\n",
		},
		{
			name: "drain", args: []string{"broker", "drain", "b"},
			want: "drained b: clients will notice at their next route refresh, usually within 30 s\n",
			json: `{"broker":"b","clients":0,"seconds":0,"unsure_peers":[],"drained":true,"unwritable_topics":[],"static_topics":[]}`,
		},
		{name: "undrain", args: []string{"broker", "undrain", "b"}, want: "undrained b: producers may write to it again\n", json: `{"broker":"b"}`},
		{name: "wipe-write", args: []string{"broker", "wipe-write", "b"}, want: "changed 3 topics of b\n", json: `{"broker":"b","count":3}`},
		{name: "add-write", args: []string{"broker", "add-write", "b"}, want: "changed 4 topics of b\n", json: `{"broker":"b","count":4}`},
		{
			name: "evict", args: []string{"broker", "evict", "h:1", "--broker", "b"}, want: "evicted h:1 (broker b, ID 0, cluster C)\n",
			json: `[{"name":"b","cluster":"C","zone":"","acting_master":false,"id":0,"address":"h:1","timeout_ms":120000,` +
				`"data_version":{"state_version":0,"timestamp":0,"counter":0},"registered":42,"peers":["n1","n2"],` +
				`"version":"5.5.0","topics":5,"user_topics":3,"write_topics":2,"drained":false,"last_heartbeat_ms":5000,"connected_ms":7200000}]`,
		},
		{
			name: "controller list", args: []string{"controller", "list"}, want: "BROKER  MASTER  EPOCH  IN SYNC  DEAD\nb       h:2     3      2        1\n",
			json: `[{"name":"b","master":2,"master_epoch":3,"sync_epoch":5,"replicas":[` +
				`{"id":1,"address":"h:1","alive":false,"in_sync":false},{"id":2,"address":"h:2","alive":true,"in_sync":true}]}]`,
		},
		{
			name: "controller show", args: []string{"controller", "show", "b"},
			want: "ID  ADDRESS  MASTER  IN SYNC  ALIVE\n1   h:1      no      no       no\n2   h:2      yes     yes      yes\n",
		},
		{name: "controller elect", args: []string{"controller", "elect", "b", "1"}, want: "broker 1 is now the master of b\n", json: `{"broker":"b","id":"1","warning":""}`},
		{name: "controller clean", args: []string{"controller", "clean", "b", "1", "3"}, want: "deleted broker 1, 3 of b\n", json: `{"broker":"b","ids":["1","3"]}`},
		{name: "controller clean all", args: []string{"controller", "clean", "b"}, want: "deleted all brokers of b\n", json: `{"broker":"b","ids":[]}`},
		{name: "topic delete", args: []string{"topic", "delete", "T", "--cluster", "C"}, want: "deleted T\n", json: `{"topic":"T","cluster":"C","deleted":true}`},
		{
			name: "topic restore", args: []string{"topic", "restore", "b"}, want: "created 5 topics on b\n",
			stderr: "A stopped group without offsets can skip the new messages. Before it starts, run:\n" +
				"  namesrv topic restore --group TOPIC@GROUP b\n",
			json: nothingRestored,
		},
		{
			name: "forget lost topics", args: []string{"topic", "restore", "b", "--forget"},
			want: "forgot 0 lost topics of b\n", json: nothingRestored,
		},
		{name: "no problems", args: []string{"doctor"}, want: "no problems found\n", json: `[]`},
		{name: "kv put", args: []string{"kv", "put", "N/S", "k", ""}, want: "stored k in N/S\n", json: `{"namespace":"N/S","key":"k","value":""}`},
		{name: "kv delete", args: []string{"kv", "delete", "NS", "k"}, want: "deleted k from NS\n", json: `{"namespace":"NS","key":"k","deleted":true}`},
	}
	servePeer(t, "").lost = 5
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			got := runProgram(t, tc.args...)
			if diff := cmp.Diff(result{stdout: tc.want, stderr: tc.stderr}, got, cmp.AllowUnexported(result{})); diff != "" {
				t.Errorf("table (-want +got):\n%s", diff)
			}
			if tc.json == "" {
				return
			}
			got = runProgram(t, append(tc.args, "-o", "json")...)
			if diff := cmp.Diff(decoded(t, tc.json), decoded(t, got.stdout)); got.code != cliutil.ExitDone || diff != "" {
				t.Errorf("json, exit code %d (-want +got):\n%s", got.code, diff)
			}
		})
	}
}

func decoded(t *testing.T, text string) any {
	t.Helper()
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("not JSON (%v): %s", err, text)
	}
	return value
}

// TestStaleReadsWarn promises that commands print a warning if there is no leader, because the printed data is then
// possibly stale. Commands that change something print no warning, and neither does "cluster status", whose output
// says that there is no leader.
func TestStaleReadsWarn(t *testing.T) {
	reads := []string{"topic list", "topic route %RETRY%g/中", "broker list", "kv get NS k", "kv list NS", "config get",
		"config get listenPort", "cluster members", "access show", "access suggest"}
	peers := map[string]struct {
		change func(*fakePeer)
		warned []string
	}{
		"confirmed":                {func(*fakePeer) {}, nil},
		"no leader answered":       {func(p *fakePeer) { p.unconfirmed = true }, reads},
		"no leader is known to it": {func(p *fakePeer) { p.leader = "" }, reads},
	}
	for name, tc := range peers {
		t.Run(name, func(t *testing.T) {
			tc.change(servePeer(t, ""))
			for _, command := range append(slices.Clone(reads), "cluster status", "kv put NS new 1", "topic delete T") {
				got := runProgram(t, append(strings.Fields(command), "-o", "json")...)
				warning := ""
				if slices.Contains(tc.warned, command) {
					warning = cliutil.StaleWarning("")
				}
				if got.code != cliutil.ExitDone || got.stderr != warning {
					t.Errorf("%s: exit code %d, stderr %q, want %q", command, got.code, got.stderr, warning)
				}
			}
		})
	}
}

// TestUnreachableMemberHasNoIndex promises that the JSON output contains null as the log index of an unreachable
// member.
func TestUnreachableMemberHasNoIndex(t *testing.T) {
	servePeer(t, "")
	members := decoded(t, runProgram(t, "cluster", "members", "-o", "json").stdout).([]any)
	want := []any{9.0, 0.0, nil, nil, nil, nil}
	var got []any
	for _, m := range members {
		got = append(got, m.(map[string]any)["last_index"], m.(map[string]any)["lag"])
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStatus(t *testing.T) {
	p := servePeer(t, "")
	p.notReady, p.leader = []string{"no leader", "behind"}, ""
	got := runProgram(t, "cluster", "status")
	for _, line := range []string{"leader         none\n", "ready          no: no leader; behind\n", "started        2023-11-14T22:13:20Z\n"} {
		if !strings.Contains(got.stdout, line) {
			t.Errorf("status lacks %q:\n%s", line, got.stdout)
		}
	}
	status, ok := decoded(t, runProgram(t, "cluster", "status", "-o", "json").stdout).(map[string]any)
	if !ok || status["ready"] != false || status["term"] != 3.0 {
		t.Errorf("status in json: %v", status)
	}
}

// notFound is the server's error for a change of something that does not exist.
var notFound = &api.Error{Kind: api.KindNotFound, Message: "no such thing: nothing was changed"}

func TestCommandsFail(t *testing.T) {
	tests := []struct {
		name  string
		peer  func(*fakePeer)
		args  []string
		code  int
		parts []string
	}{
		{"no leader", func(p *fakePeer) { p.err = fmt.Errorf("put: %w", api.ErrNoLeader) }, []string{"kv", "put", "NS", "k", "v"},
			cliutil.ExitNoLeader, []string{"no leader", "namesrv cluster status"}},
		{"time-out there", func(p *fakePeer) { p.err = context.DeadlineExceeded }, []string{"broker", "list"}, cliutil.ExitTimeout, []string{"--timeout"}},
		{"something else", func(p *fakePeer) { p.err = fmt.Errorf("first\nsecond") }, []string{"cluster", "members"}, cliutil.ExitFailed, []string{"first; second"}},
		{"no such key", nil, []string{"kv", "get", "NS", "none"}, cliutil.ExitFailed, []string{`"none"`, "see: namesrv kv list NS"}},
		{"no such key to delete", func(p *fakePeer) { p.err = notFound }, []string{"kv", "delete", "NS", "none"}, cliutil.ExitFailed, []string{"nothing was changed", "see: namesrv kv list NS"}},
		{"no such topic to delete", func(p *fakePeer) { p.err = notFound }, []string{"topic", "delete", "none"}, cliutil.ExitFailed, []string{"nothing was changed", "see: namesrv topic list"}},
		{"topics of an unknown time", func(*fakePeer) {}, []string{"topic", "list", "--unused", "7d"}, cliutil.ExitFailed, []string{"n2 has been tracking clients for only 60s"}},
		{"no such broker to wipe", func(p *fakePeer) { p.err = notFound }, []string{"broker", "wipe-write", "none"}, cliutil.ExitFailed, []string{"nothing was changed", "see: namesrv broker list"}},
		{"another spelling of a topic", nil, []string{"topic", "route", "topica"}, cliutil.ExitFailed, []string{`did you mean "TopicA"?`}},
		{"no such broker to evict", func(p *fakePeer) { p.err = notFound }, []string{"broker", "evict", "h:2"}, cliutil.ExitFailed, []string{"nothing was changed", "see: namesrv broker list"}},
		{"no such namespace", nil, []string{"kv", "list", "none"}, cliutil.ExitFailed, []string{`no namespace "none"`}},
		{"no such topic", nil, []string{"topic", "route", "none"}, cliutil.ExitFailed, []string{`"none"`, "see: namesrv topic list"}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			p := servePeer(t, "")
			if tc.peer != nil {
				tc.peer(p)
			}
			runProgram(t, tc.args...).oneLine(t, tc.code, tc.parts...)
		})
	}
}

func TestTokenOfACommand(t *testing.T) {
	servePeer(t, "secret")
	runProgram(t, "topic", "list").oneLine(t, cliutil.ExitFailed, "token", "--token-file", "restart the server")
	file := writeFile(t, "secret\n")
	if got := runProgram(t, "topic", "list", "--token-file", file); got.code != cliutil.ExitDone {
		t.Errorf("with the token: %+v", got)
	}
	t.Setenv("NAMESRV_ADMIN_TOKEN_FILE", file)
	if got := runProgram(t, "topic", "list"); got.code != cliutil.ExitDone {
		t.Errorf("with the server's own variable: %+v", got)
	}
}

// The password is a constant here because browsers store it, and the CLI and the peer may be of different releases.
func TestTokenAndWebPassword(t *testing.T) {
	t.Setenv("NAMESRV_ADMIN_TOKEN_FILE", writeFile(t, "secret\n"))
	for command, want := range map[string]string{"token": "secret\n", "token --web": "web-d9c9c0976136e17455b33bf745203169\n"} {
		if got := runProgram(t, strings.Fields(command)...); got.code != cliutil.ExitDone || got.stdout != want {
			t.Errorf("%s: %+v, want %q", command, got, want)
		}
	}
}

func TestHealthcheck(t *testing.T) {
	p := servePeer(t, "secret")
	if got := runProgram(t, "healthcheck"); got != (result{}) {
		t.Errorf("a ready peer: %+v", got)
	}
	p.notReady = []string{"no leader", "behind"}
	runProgram(t, "healthcheck").oneLine(t, cliutil.ExitFailed, "not ready: no leader; behind")
	runProgram(t, "healthcheck", "--admin", "127.0.0.1:1").oneLine(t, cliutil.ExitFailed, "127.0.0.1:1")
}

func TestInterrupted(t *testing.T) {
	p := servePeer(t, "")
	p.block = true
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out strings.Builder
	code := run(ctx, []string{"namesrv", "topic", "list"}, strings.NewReader(""), &out, &out)
	if code != cliutil.ExitFailed || !strings.Contains(out.String(), "interrupted") {
		t.Errorf("exit code %d, %s", code, &out)
	}
}

func commandOf(t *testing.T, command fsm.Proposal) fsm.Command {
	t.Helper()
	c, err := fsm.Decode(command.Encode(fsm.Level))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRotateToken(t *testing.T) {
	file := writeFile(t, "old-token\n")
	rotated := runProgram(t, "token", "--token-file", file, "--rotate")
	if stored := runProgram(t, "token", "--token-file", file); rotated.stdout == "old-token\n" || rotated != stored {
		t.Errorf("the rotation printed %+v, and the file then has %+v", rotated, stored)
	}

	other := writeFile(t, "not a token")
	runProgram(t, "token", "--token-file", other, "--rotate").oneLine(t, cliutil.ExitUsage, "a single token")
	if text, err := os.ReadFile(other); err != nil || string(text) != "not a token" {
		t.Errorf("another file was changed to %q; error: %v", text, err)
	}
}
