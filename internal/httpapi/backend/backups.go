package backend

import (
	"context"
	"fmt"
	"io"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/format1"
	"namesrv/internal/nameserver/store"
)

func (v *tablesService) SaveSnapshot(ctx context.Context, cluster string, to io.Writer) (uint64, error) {
	return v.Service.Save(ctx, fsm.SnapshotOrigin{Cluster: cluster, Saved: time.Now().Unix(), Program: v.version}, to)
}

func (v *tablesService) RestoreSnapshot(ctx context.Context, data []byte) (api.Restored, error) {
	data, err := format1.UpgradeBackup(data, v.tables.State().Settings())
	if err != nil {
		return api.Restored{}, fmt.Errorf("%w: %w", store.ErrRefused, err)
	}
	restored, err := v.Service.Restore(ctx, data)
	return api.Restored{Addresses: restored.Addresses, RoutesLeftOut: restored.RoutesLeftOut}, err
}
