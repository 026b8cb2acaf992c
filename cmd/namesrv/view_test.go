package main

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
)

var fakeViews = []api.View{{Name: "out\nside", From: []string{"10.0.0.0/8"}, Addresses: map[string]string{},
	Brokers: []api.ViewedBroker{{Name: "b", Registered: "h:1", Address: "g:2", Source: "declared"}}}}

func TestViewListKeepsNamesOnOneLine(t *testing.T) {
	servePeer(t, "")
	if got := runProgram(t, "view", "list"); !strings.HasPrefix(got.stdout, `View out\nside, for clients in 10.0.0.0/8`+"\n") {
		t.Errorf("%+v", got)
	}
}

func TestViewSetChecksItsArguments(t *testing.T) {
	for args, want := range map[string]string{"outside broker-a h:1": "registered address", "outside from office": "network", "default a:1 h:1": "default"} {
		if got := runProgram(t, strings.Fields("view set "+args)...); got.code != cliutil.ExitUsage || !strings.Contains(got.stderr, want) {
			t.Errorf("%s: %+v", args, got)
		}
	}
}
