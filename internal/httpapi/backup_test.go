package httpapi

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/api"
)

func TestSnapshotCalls(t *testing.T) {
	f := serve(t, nil)
	f.cluster.status = api.Status{Cluster: "u-1"}
	client, ctx := f.client(t, ""), t.Context()
	got, err := client.SaveSnapshot(ctx)
	if err != nil || string(got) != "tables\x00u-1" {
		t.Fatalf("%q, %v", got, err)
	}
	if restored, err := client.RestoreSnapshot(ctx, "u-1", got, false); err != nil || restored.Addresses != len(got) || f.tables.restored[0] != string(got) {
		t.Errorf("%+v, %v", restored, err)
	}
	if _, err := client.RestoreSnapshot(ctx, "u-2", got, false); !isKind(err, api.KindRefused) || !strings.Contains(err.Error(), "--force") || len(f.tables.restored) != 1 {
		t.Errorf("of another cluster: %v", err)
	}
	if _, err := client.RestoreSnapshot(ctx, "u-2", got, true); err != nil || len(f.tables.restored) != 2 {
		t.Errorf("of another cluster, forced: %v", err)
	}
	for _, part := range []string{"audit: save snapshot: who=127.0.0.1:", "saved_index=7 result=done", "audit: restore snapshot:", "result=refused", "cluster=u-2 force=true addresses=10 result=done"} {
		if !strings.Contains(f.log.String(), part) {
			t.Errorf("no %q in:\n%s", part, f.log)
		}
	}
	f.tables.err = api.ErrNoLeader
	if _, err := client.SaveSnapshot(ctx); !errors.Is(err, api.ErrNoLeader) {
		t.Errorf("without a leader: %v", err)
	}
}

// TestSnapshotIsSentInParts promises that a peer never keeps a complete backup in memory. A peer could run out of
// memory if it sent two complete backups at the same time.
func TestSnapshotIsSentInParts(t *testing.T) {
	f := serve(t, nil)
	f.cluster.status = api.Status{Cluster: strings.Repeat("u", 1<<20)}
	f.tables.saving = make(chan struct{})
	defer close(f.tables.saving)
	response, err := (&http.Client{Timeout: 10 * time.Second}).Get(f.url + "/v1/snapshot")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if _, err := io.ReadFull(response.Body, make([]byte, 1<<19)); err != nil {
		t.Errorf("read the first half: %v", err)
	}
}

func TestRefusalOfALargeSnapshotArrives(t *testing.T) {
	large := make([]byte, 64<<20) // larger than all network buffers between client and server
	f := serve(t, func(cfg *Config) { cfg.Token = "secret" })
	f.cluster.status = api.Status{Cluster: "u-1"}
	if _, err := f.client(t, "secret").RestoreSnapshot(t.Context(), "u-2", large, false); !isKind(err, api.KindRefused) {
		t.Errorf("of another cluster: %v", err)
	}
	if _, err := f.client(t, "guess").RestoreSnapshot(t.Context(), "u-2", large, true); !isKind(err, api.KindUnauthorized) {
		t.Errorf("without the token: %v", err)
	}
	if restored, err := f.client(t, "secret").RestoreSnapshot(t.Context(), "u-2", large, true); err != nil || restored.Addresses != len(large) {
		t.Errorf("taken: %+v, %v", restored, err)
	}
}

func TestSnapshotsAskForTheToken(t *testing.T) {
	f := serve(t, func(cfg *Config) { cfg.Token = "secret" })
	if _, err := f.client(t, "").SaveSnapshot(t.Context()); !isKind(err, api.KindUnauthorized) {
		t.Errorf("save: %v", err)
	}
	if _, err := f.client(t, "").RestoreSnapshot(t.Context(), "", nil, true); !isKind(err, api.KindUnauthorized) || f.tables.restored != nil {
		t.Errorf("restore: %v", err)
	}
}

func TestConfigCalls(t *testing.T) {
	f := serve(t, nil)
	client, ctx := f.client(t, ""), t.Context()
	if list, err := client.Settings(ctx); err != nil || cmp.Diff([]api.Setting{{Name: "a", Value: "1", Next: "2", Shared: true}}, list) != "" {
		t.Errorf("%+v, %v", list, err)
	}
	want := map[string]string{"b": "2", "a": "secret value"}
	if err := client.SetSettings(ctx, want); err != nil || cmp.Diff(want, f.tables.set) != "" {
		t.Errorf("%v %v", err, f.tables.set)
	}
	if !strings.Contains(f.log.String(), "audit: set config: who=127.0.0.1:") || !strings.Contains(f.log.String(), `settings="a,b" result=done`) || strings.Contains(f.log.String(), "secret value") {
		t.Errorf("audit:\n%s", f.log)
	}
	if err := client.SetSettings(ctx, nil); !isKind(err, api.KindBadRequest) {
		t.Errorf("nothing to set: %v", err)
	}
}

func TestAllKV(t *testing.T) {
	f := serve(t, nil)
	f.tables.kv["n/s"] = map[string]string{"k": "v"}
	if all, err := f.client(t, "").AllKV(t.Context()); err != nil || cmp.Diff(f.tables.kv, all) != "" {
		t.Errorf("%v, %v", all, err)
	}
}
