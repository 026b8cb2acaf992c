package server

import (
	"context"
	"io"
	"time"

	"namesrv/admin"
	"namesrv/fsm"
)

func (v *tablesView) SaveSnapshot(ctx context.Context, cluster string, to io.Writer) (uint64, error) {
	return v.Service.Save(ctx, fsm.Origin{Cluster: cluster, Saved: time.Now().Unix(), Program: v.version}, to)
}

func (v *tablesView) RestoreSnapshot(ctx context.Context, data []byte) (admin.Restored, error) {
	restored, err := v.Service.Restore(ctx, data)
	return admin.Restored{Addresses: restored.Addresses, RoutesLeftOut: restored.RoutesLeftOut}, err
}
