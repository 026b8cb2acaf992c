package main

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm/views"
)

type fakeViews struct{ peer *fakePeer }

func (v fakeViews) List(context.Context) ([]api.View, error) {
	return []api.View{{Name: "out\nside", From: []string{"10.0.0.0/8"}, Addresses: map[string]string{},
		Brokers: []api.ViewedBroker{{Name: "b", Registered: "h:1", Address: "g:2", Source: "declared"}}}}, v.peer.err
}

func (v fakeViews) Route(ctx context.Context, _, topic string) (json.RawMessage, bool, error) {
	return v.peer.Route(ctx, topic)
}

func (v fakeViews) Change(context.Context, views.Entry) error { return v.peer.err }
func (fakeViews) Port(string) int                             { return 0 }

func (fakeViews) ListenerAddresses(string) []string { return nil }
func (fakeViews) Known() *views.Set                 { return nil }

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
