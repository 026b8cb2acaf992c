package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// TestDoctorShowsProblems promises that "namesrv doctor" fails if it finds a problem, so that scripts notice it, and
// that control characters in the name of a broker do not reach the terminal.
func TestDoctorShowsProblems(t *testing.T) {
	p := servePeer(t, "")
	p.findings = []api.Finding{{Title: "Broker b\x1b[2J has no master", Since: time.Now(), Affects: "Producers cannot send.", Fix: "# start it:\nmqbroker"}}
	got := runProgram(t, "doctor")
	if got.code != cliutil.ExitFailed || got.stderr != "namesrv: found 1 problem\n" {
		t.Errorf("%+v", got)
	}
	for _, want := range []string{"Broker b\\x1b[2J has no master\n", "  affects:  Producers cannot send.\n", "    # start it:\n    mqbroker\n"} {
		if !strings.Contains(got.stdout, want) {
			t.Errorf("no %q in:\n%s", want, got.stdout)
		}
	}
	if got := runProgram(t, "doctor", "-o", "json"); got.code != cliutil.ExitFailed || !strings.Contains(got.stdout, `"affects": "Producers cannot send."`) {
		t.Errorf("%+v", got)
	}
}

// TestFixesForNamesLikeOptions promises that the commands which "namesrv doctor" proposes also work for brokers, topics
// and peers whose names look like command line options, for example --output=x.
func TestFixesForNamesLikeOptions(t *testing.T) {
	const name = "--output=x"
	servePeer(t, "").lost = 1
	queues := []findings.Queue{{Group: name, ClosedBy: fleet.Wiped}}
	wiped := fleet.Judge(fleet.Route{Hosts: []fleet.Host{
		{Broker: name, Write: 4, Perm: 4, BrokerPerm: 6, IsListed: true, HasMaster: true},
	}})
	s := &findings.Input{
		HasLeader: true,
		Peers:     []findings.Peer{{ID: name}, {ID: name, WaitsAt: "h:1"}},
		Groups: []findings.Group{
			{Name: name, Lost: []string{"t", "u"}, Brokers: []findings.Broker{{Address: "-h:1"}}},
			{Name: "z", Brokers: []findings.Broker{{Address: "-h:1"}}},
		},
		Died:   []findings.DeadGroup{{Name: name}},
		Topics: slices.Values([]findings.Topic{{Name: "t", Queues: queues}}),
		Orders: []findings.Order{{Topic: name, Value: "gone:4"}, {Topic: "t", Value: "gone:4;" + name + ":4"}},

		ServesOrders: true,
		Judge:        func(string) fleet.Topic { return wiped },
		Failing:      func() map[string]fleet.Summary { return map[string]fleet.Summary{"t": wiped.Summary} },
	}
	var commands []string
	for _, rule := range findings.Rules() {
		for _, f := range rule.Find(s) {
			for line := range strings.Lines(f.Fix) {
				if at := strings.Index(line, "namesrv "); at == 0 || at > 0 && (line[:at] == "# " || line[at-2:at] == ": ") {
					commands = append(commands, line[at:])
				}
			}
		}
	}
	if len(commands) != 12 {
		t.Errorf("commands: %q", commands)
	}
	for _, command := range commands {
		if got := runProgram(t, strings.Fields(command)[1:]...); got.code != 0 {
			t.Errorf("%s%s", command, got.stderr)
		}
	}
}
