package web

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestDepartedClientsAreCounted(t *testing.T) {
	f := newFixture(3)
	f.querying.Clients = []api.RouteClient{{Address: "old:1", LastRequestMS: 3_600_000}, {Address: "live:1", Connected: true}}
	f.check()
	server := f.serve(t, "")
	_, text := load(t, server, "/clients")
	mustContain(t, text, "live:1", `Clients <span class="quiet">1<`, `href="?departed=show">1 departed client<`)
	if strings.Contains(text, "old:1") {
		t.Error("the departed client is listed")
	}
	_, text = load(t, server, "/clients?departed=show")
	mustContain(t, text, "live:1", "old:1")
}
