package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"namesrv/admin/api"
)

// SaveSnapshot downloads a backup of the replicated data and settings. It does not check the
// content of the backup.
func (c *Client) SaveSnapshot(ctx context.Context) ([]byte, error) {
	response, err := c.send(ctx, request{method: http.MethodGet, path: path("snapshot")})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	data, err := c.readUpTo(ctx, response, api.MaxSnapshot)
	if err == nil && response.StatusCode != http.StatusOK {
		err = c.responseError(response.StatusCode, data)
	}
	return data, err
}

// RestoreSnapshot replaces the replicated data and settings of the cluster by those of a backup. The caller passes the
// cluster UUID in the backup. Without force, it must be the UUID of the cluster that receives the backup.
//
// If the error wraps ErrNotTaken, or has a Kind such as KindRefused or KindNoLeader, nothing was changed. After any
// other error, such as a timeout, the server may have restored the backup. It is safe to repeat the call.
func (c *Client) RestoreSnapshot(ctx context.Context, cluster string, backup []byte, force bool) (api.Restored, error) {
	return c.Restore(ctx, backup, RestoreOptions{Cluster: cluster, Force: force})
}

// RestoreOptions are the parameters of [Client.Restore].
type RestoreOptions struct {
	ID      string // ID by which RestoreState names the restore; "" lets the server choose one
	Cluster string // cluster UUID in the backup
	Force   bool   // whether to restore the backup of another cluster too
}

// Restore is like [Client.RestoreSnapshot], but the caller can choose the ID of the restore.
func (c *Client) Restore(ctx context.Context, backup []byte, opts RestoreOptions) (api.Restored, error) {
	query := url.Values{"cluster": {opts.Cluster}, "force": {strconv.FormatBool(opts.Force)}, "id": {opts.ID}}
	var restored api.Restored
	data := newUpload(backup)
	err := c.call(ctx, request{method: http.MethodPut, path: path("snapshot") + "?" + query.Encode(), upload: data}, &restored)
	var responded *api.Error
	if whole := data.stopReading(); err != nil && !whole && ctx.Err() == nil && !errors.As(err, &responded) {
		err = notTaken{err}
	}
	return restored, err
}

// RestoreState returns what became of restores.
func (c *Client) RestoreState(ctx context.Context) (api.RestoreState, error) {
	return c.get[api.RestoreState](ctx, "snapshot", "restore")
}
