package admin

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/settings"
)

const (
	snapshotTimeout = 5 * time.Minute
	maxSnapshot     = 1 << 30 // size limit for a backup in bytes
)

// Restored describes the result of restoring a backup.
type Restored struct {
	ID            string `json:"id"`              // ID of the restore, see RestoreState
	Addresses     int    `json:"addresses"`       // number of broker addresses that were restored
	RoutesLeftOut bool   `json:"routes_left_out"` // whether the topics in the backup were not restored, because they were too large for one log entry; brokers register them again within 30 s
}

func (h *handler) allKV(r *http.Request) (any, error) {
	return h.Tables.AllKV(r.Context())
}

func (h *handler) setSettings(r *http.Request) (any, error) {
	var changes map[string]string
	if err := decode(r, &changes); err != nil {
		return nil, err
	}
	if len(changes) == 0 {
		return nil, failure(KindBadRequest, "the body names no setting")
	}
	addAuditFields(r, "settings", strings.Join(slices.Sorted(maps.Keys(changes)), ","))
	return nil, h.Tables.SetSettings(r.Context(), changes)
}

// saveSnapshot answers with a backup in binary form instead of JSON. It sends the backup in parts, because a complete
// one can take hundreds of megabytes of memory.
func (h *handler) saveSnapshot(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := extendDeadlines(w, r)
	defer cancel()
	var index uint64
	status, err := h.Cluster.Status(ctx)
	if err == nil {
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Namesrv-Cluster", status.Cluster)                            // PUT /v1/snapshot asks for this UUID
		w.Header().Set("Namesrv-Index", strconv.FormatUint(status.AppliedIndex, 10)) // the backup includes at least this log entry
		index, err = h.Tables.SaveSnapshot(ctx, status.Cluster, w)
		err = h.Translate(err)
	}
	h.auditLine("save snapshot", r, append([]any{"saved_index", index}, h.resultOf(ctx, nil, err)...))
	if err != nil {
		fail(w, asError(err)) // has no effect if parts of the backup were sent: the only possible error is then a broken connection
	}
}

// restoreSnapshot replaces the replicated data and settings by those of the backup in the request.
func (h *handler) restoreSnapshot(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := extendDeadlines(w, r)
	defer cancel()
	restored, err := h.restore(ctx, http.MaxBytesReader(w, r.Body, maxSnapshot), r)
	err = h.Translate(err)
	h.auditLine("restore snapshot", r, h.resultOf(ctx, restored, err))
	respond(w, restored, err)
}

func (h *handler) restore(ctx context.Context, body io.Reader, r *http.Request) (Restored, error) {
	force, err := flagOf(r, "force")
	if err != nil {
		return Restored{}, err
	}
	status, err := h.Cluster.Status(ctx)
	if err != nil {
		return Restored{}, err
	}
	if from := r.URL.Query().Get("cluster"); from != status.Cluster && !force {
		return Restored{}, failure(KindRefused, "refused: the snapshot is of cluster %q, this one is %q: --force restores it all the same", from, status.Cluster)
	}
	id, err := restoreID(r)
	if err != nil {
		return Restored{}, err
	}
	running, end := h.restores.begin(id)
	defer end()
	data, err := io.ReadAll(io.TeeReader(body, running))
	if err != nil {
		return Restored{}, badBody(err)
	}
	restored, err := h.Tables.RestoreSnapshot(h.Changing(ctx, r.RemoteAddr, restoringProgram(r, id)), data)
	restored.ID = id
	return restored, err
}

// extendDeadlines gives a request more time, because the transfer of a backup takes longer than
// other requests.
func extendDeadlines(w http.ResponseWriter, r *http.Request) (context.Context, context.CancelFunc) {
	end := time.Now().Add(snapshotTimeout)
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(end) // ignore the error, because SetReadDeadline fails only in some tests
	_ = control.SetWriteDeadline(end)
	return context.WithDeadline(r.Context(), end)
}

// AllKV returns all KV entries by namespace and key.
func (c *Client) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	return get[map[string]map[string]string](ctx, c, "kv")
}

// Settings returns the settings of the peer, sorted by name. Secrets are hidden.
func (c *Client) Settings(ctx context.Context) ([]settings.Setting, error) {
	return get[[]settings.Setting](ctx, c, "config")
}

// SetSettings changes several server settings. If there is an error, no setting changes. Some
// settings are not shared by the cluster, and change only at the peer that receives the request.
func (c *Client) SetSettings(ctx context.Context, changes map[string]string) error {
	return c.call(ctx, request{method: http.MethodPatch, path: path("config"), body: changes}, nil)
}

// SaveSnapshot downloads a backup of the replicated data and settings. It does not check the
// content of the backup.
func (c *Client) SaveSnapshot(ctx context.Context) ([]byte, error) {
	answer, err := c.send(ctx, request{method: http.MethodGet, path: path("snapshot")})
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	data, err := c.readUpTo(ctx, answer, maxSnapshot)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = c.answeredError(answer.StatusCode, data)
	}
	return data, err
}

// RestoreSnapshot replaces the replicated data and settings of the cluster by those of a backup. The caller passes the
// cluster UUID in the backup. Without force, it must be the UUID of the cluster that receives the backup.
//
// If the error wraps ErrNotTaken, or has a Kind such as KindRefused or KindNoLeader, nothing was changed. After any
// other error, such as a timeout, the server may have restored the backup. It is safe to repeat the call.
func (c *Client) RestoreSnapshot(ctx context.Context, cluster string, backup []byte, force bool) (Restored, error) {
	return c.Restore(ctx, backup, RestoreOptions{Cluster: cluster, Force: force})
}

// RestoreOptions are the parameters of [Client.Restore].
type RestoreOptions struct {
	ID      string // ID by which RestoreState names the restore; "" lets the server choose one
	Cluster string // cluster UUID in the backup
	Force   bool   // whether to restore the backup of another cluster too
}

// Restore is like [Client.RestoreSnapshot], but the caller can choose the ID of the restore.
func (c *Client) Restore(ctx context.Context, backup []byte, opts RestoreOptions) (Restored, error) {
	query := url.Values{"cluster": {opts.Cluster}, "force": {strconv.FormatBool(opts.Force)}, "id": {opts.ID}}
	var restored Restored
	data := newUpload(backup)
	err := c.call(ctx, request{method: http.MethodPut, path: path("snapshot") + "?" + query.Encode(), upload: data}, &restored)
	var answered *Error
	if whole := data.stopReading(); err != nil && !whole && ctx.Err() == nil && !errors.As(err, &answered) {
		err = notTaken{err}
	}
	return restored, err
}
