package httpapi_test

import (
	"errors"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/httpapi"
)

func TestSnapshotCalls(t *testing.T) {
	p, ctx := startPeer(t, ""), t.Context()
	p.register(t, "b", 0, "239.0.0.1:10911")
	status, _ := p.Status(ctx)
	backup, err := p.SaveSnapshot(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.PutKV(ctx, "ns", "k", "after the backup"); err != nil {
		t.Fatal(err)
	}
	_, err = p.RestoreSnapshot(ctx, "u-2", backup, false)
	if !httpapi.IsKind(err, api.KindRefused) || !strings.Contains(err.Error(), "--force") {
		t.Errorf("of another cluster: %v", err)
	}
	if _, err := p.GetKV(ctx, "ns", "k"); err != nil {
		t.Errorf("after a refused restore: %v", err)
	}
	restored, err := p.RestoreSnapshot(ctx, status.Cluster, backup, false)
	if err != nil || restored.Addresses != 1 {
		t.Errorf("%+v, %v", restored, err)
	}
	p.wantNoKV(t)
	if state, err := p.RestoreState(ctx); err != nil || state.Restored != restored.ID {
		t.Errorf("%+v, %v, want the restore %s", state, err, restored.ID)
	}
	if _, err := p.RestoreSnapshot(ctx, "u-2", backup, true); err != nil {
		t.Errorf("of another cluster, forced: %v", err)
	}
	for _, part := range []string{
		"audit: save snapshot: who=127.0.0.1:", "saved_index=", "result=refused", "cluster=u-2 force=true addresses=1 result=done",
	} {
		if !strings.Contains(p.log.String(), part) {
			t.Errorf("no %q in:\n%s", part, p.log)
		}
	}
	if _, err := startWaitingPeer(t, "").SaveSnapshot(ctx); !errors.Is(err, api.ErrNoLeader) {
		t.Errorf("without a leader: %v", err)
	}
}

func TestRefusalOfALargeSnapshotArrives(t *testing.T) {
	large := make([]byte, 64<<20) // larger than all network buffers between client and server
	p := startPeer(t, "secret")
	stranger := httpapi.NewClient(t, p.url, "guess")
	if _, err := p.RestoreSnapshot(t.Context(), "u-2", large, false); !httpapi.IsKind(err, api.KindRefused) {
		t.Errorf("of another cluster: %v", err)
	}
	if _, err := stranger.RestoreSnapshot(t.Context(), "u-2", large, true); !httpapi.IsKind(err, api.KindUnauthorized) {
		t.Errorf("without the token: %v", err)
	}
	if _, err := p.RestoreSnapshot(t.Context(), "u-2", large, true); !httpapi.IsKind(err, api.KindRefused) {
		t.Errorf("read to its end, but no backup: %v", err)
	}
}

func TestBackupsNeedTheToken(t *testing.T) {
	stranger := httpapi.NewClient(t, startPeer(t, "secret").url, "")
	if _, err := stranger.SaveSnapshot(t.Context()); !httpapi.IsKind(err, api.KindUnauthorized) {
		t.Errorf("save: %v", err)
	}
}
