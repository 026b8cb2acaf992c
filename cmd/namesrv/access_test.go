package main

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/access"
	"namesrv/server"
)

const fakePolicy = "allow:\n- role: read\n- {role: broker, from: 10.0.4.0/24}\n"

func fakeOverview() api.AccessOverview {
	broker := func(name, from string) api.Sighting {
		return api.Sighting{From: netip.MustParseAddr(from), Listener: access.DefaultListener, Role: api.RoleBroker, Broker: name, Address: "h:1"}
	}
	p := api.AccessPeer{ID: "n1", Answered: true, Keys: []string{"ops"}, Listeners: []string{"default"}, ClientListeners: []string{"default"},
		Seen: []api.AccessAdmitted{{Sighting: broker("b", "10.0.4.1")}}, Refused: []api.AccessRefusal{{Sighting: broker("new\nbroker", "10.0.5.1"), Enforced: true}}}
	return api.AccessOverview{Policy: fakePolicy, Peers: []api.AccessPeer{p}, Brokers: []api.AccessBroker{{Name: "b", Address: "h:1"}}}
}

func TestAccessCommands(t *testing.T) {
	servePeer(t, "")
	closed := writeFile(t, "mode: report\nallow: [{role: read}]")
	for _, tc := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"access", "test"}, cliutil.ExitDone, "no registered broker would be locked out"},
		{[]string{"access", "test", closed}, cliutil.ExitFailed, "broker b (h:1) would be locked out"},
		{[]string{"access", "test", "--role", "broker", "--from", "10.0.4.9"}, cliutil.ExitDone, "line 3 grants the role broker to 10.0.4.9"},
		{[]string{"access", "test", "--role", "admin", "--from", "10.0.4.9"}, cliutil.ExitFailed, "{role: admin, from: [10.0.4.9/32]}"},
		{[]string{"access", "show"}, cliutil.ExitDone, "10.0.5.1 at listener default was refused"},
	} {
		if got := runProgram(t, tc.args...); got.code != tc.code || !strings.Contains(got.stdout, tc.want) {
			t.Errorf("%q: %+v", tc.args, got)
		}
	}
	if _, err := access.Parse(runProgram(t, "access", "show").stdout); err != nil {
		t.Errorf("the output of show cannot be applied: %v", err)
	}
	runProgram(t, "access", "apply", writeFile(t, "allow:\n- role: root")).oneLine(t, cliutil.ExitFailed, "line 2", "nothing was changed")
}

func TestAccessKey(t *testing.T) {
	file := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(file, []byte("old secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := runProgram(t, "access", "key", "ops", "--access-keys-file", file)
	runProgram(t, "access", "key", "ops", "--access-keys-file", file).oneLine(t, cliutil.ExitFailed, "already has a key ops")
	if keys, err := server.ReadKeys(file); err != nil || keys["old"] != "secret" || got.stdout != "ops "+keys["ops"]+"\n" {
		t.Errorf("%+v, but the file has %v, %v", got, keys, err)
	}
}

func TestScriptCannotCutOffClientsWithoutYes(t *testing.T) {
	servePeer(t, "")
	file := writeFile(t, "allow: [{role: broker, from: 10.0.4.0/24}]")
	runProgram(t, "access", "apply", file).oneLine(t, cliutil.ExitFailed, "read role", "nothing was changed", "--yes")
	if got := runProgram(t, "access", "apply", file, "--yes"); got.code != cliutil.ExitDone {
		t.Errorf("--yes: %+v", got)
	}
}
