package main

import (
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm/history"
)

func TestEventsSayWhoAndWhy(t *testing.T) {
	p := servePeer(t, "")
	if got := runProgram(t, "events"); got.code != cliutil.ExitDone || got.stdout != "no changes found\n" {
		t.Errorf("%+v", got)
	}
	p.events = []api.Event{
		{Time: time.Now(), Index: 3, Title: "T changed on b\x1b[2J", Detail: "8 → 16 queues", Why: "new table", Client: "10.0.0.7:1", Program: "JAVA 5.5.0", Peer: "n1"},
		{Time: time.Now(), Index: 4, Title: "b lost its master", Why: "silent for 120 s",
			Broker: "b", Topics: []string{"BenchmarkTest", "C", "C_REPLY_TOPIC", "SELF_TEST_TOPIC", "TBW102", "b", "payments"}, MoreTopics: 1},
	}
	got := runProgram(t, "events", "--topic", "T", "--since", "2h")
	for _, want := range []string{"  T changed on b\\x1b[2J: 8 → 16 queues\n", " new table (from 10.0.0.7:1, JAVA 5.5.0, at peer n1)\n", " silent for 120 s\n",
		" topics: payments and 1 more\n"} {
		if !strings.Contains(got.stdout, want) {
			t.Errorf("no %q in:\n%s", want, got.stdout)
		}
	}
	if got := runProgram(t, "events", "-o", "json"); got.code != cliutil.ExitDone || !strings.Contains(got.stdout, `"why": "silent for 120 s"`) {
		t.Errorf("%+v", got)
	}
}

func TestEventsNameOnlyTopicsThatMatter(t *testing.T) {
	all := []string{"payments", "TBW102", "b"}
	for _, tt := range []struct {
		title, detail string
		topics        []string
		want          string
	}{
		{"b lost its master h:1", "", all, "payments"},
		{"b lost its master h:1", "", all[1:], ""},
		{"b registered its slave 1 h:1", "", all, ""},
		{"b lost its slave 1 h:1", "", all, ""},
		{"b lost its slave 1 h:1", "3 topics no longer there", all, "payments"},
	} {
		e := history.Event{Kind: history.Broker, Broker: "b", BrokerCluster: "C", Address: "h:1",
			Title: tt.title, Detail: tt.detail, Topics: tt.topics, MoreTopics: 7}
		if got := topicsOfEvent(api.Event{Event: e}); got != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}
