package web

import (
	"context"
	"net/http"
	"testing"

	"namesrv/admin/api"
)

type sourceWithStatus struct {
	*fixture
	status api.Status
}

func (s sourceWithStatus) Status(context.Context) (api.Status, error) { return s.status, nil }

func TestPagesOutsideACluster(t *testing.T) {
	noLeader := &api.Isolation{Cause: api.CauseNoLeader}
	for _, status := range []api.Status{{Removed: true}, {Removed: true, Formed: true}, {}, {Alone: noLeader}} {
		pages := New(Config{Source: sourceWithStatus{newFixture(0), status}})
		for _, path := range []string{"/brokers", "/brokers/a", "/topics", "/topics/a", "/changes", "/clients", "/kv", "/search?q=a"} {
			text := serveOnce(pages, path).Body.String()
			mustContain(t, text, "does not know the cluster&#39;s brokers", `class="search"`)
			mustLack(t, text, "mqadmin", "Nothing has changed")
		}
		for _, path := range []string{"/", "/peers", "/settings"} {
			if code := serveOnce(pages, path).Code; code != http.StatusOK {
				t.Errorf("%s with %+v: status %d", path, status, code)
			}
		}
	}
}
