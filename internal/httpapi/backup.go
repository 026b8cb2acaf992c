package httpapi

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/format1"
	"namesrv/internal/nameserver/store"
)

const snapshotTimeout = 5 * time.Minute

// backupServer saves and restores backups.
type backupServer struct {
	*callRunner
	restores runningRestores
}

// saveSnapshot answers with a backup in binary form instead of JSON. It sends the backup in parts, because a complete
// one can take hundreds of megabytes of memory.
func (b *backupServer) saveSnapshot(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := extendDeadlines(w, r)
	defer cancel()
	var index uint64
	out := &partialResponse{ResponseWriter: w}
	status, err := b.Cluster.Status(ctx)
	if err == nil {
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Namesrv-Cluster", status.Cluster)                            // PUT /v1/snapshot asks for this UUID
		w.Header().Set("Namesrv-Index", strconv.FormatUint(status.AppliedIndex, 10)) // the backup includes at least this log entry
		index, err = b.Tables.SaveSnapshot(ctx, status.Cluster, out)
		err = b.Translate(err)
	}
	b.auditLine("save snapshot", r, append([]any{"saved_index", index}, b.resultOf(ctx, nil, err)...))
	if err != nil {
		if out.hasBegun {
			abortResponse()
		}
		fail(w, asError(err))
	}
}

// restoreSnapshot replaces the replicated data and settings by those of the backup in the request.
func (b *backupServer) restoreSnapshot(w http.ResponseWriter, r *http.Request) {
	r = r.WithContext(whileConnected(r))
	ctx, cancel := extendDeadlines(w, r)
	defer cancel()
	restored, err := b.restore(ctx, http.MaxBytesReader(w, r.Body, api.MaxSnapshot), r)
	err = b.Translate(err)
	b.auditLine("restore snapshot", r, b.resultOf(ctx, restored, err))
	respond(w, restored, err)
}

func (b *backupServer) restore(ctx context.Context, body io.Reader, r *http.Request) (api.Restored, error) {
	force, err := flagOf(r, "force")
	if err != nil {
		return api.Restored{}, err
	}
	status, err := b.Cluster.Status(ctx)
	if err != nil {
		return api.Restored{}, err
	}
	if from := r.URL.Query().Get("cluster"); from != status.Cluster && !force {
		return api.Restored{}, failure(api.KindRefused,
			"refused: the snapshot is from cluster %q, but this is cluster %q: use --force to restore it anyway",
			from, status.Cluster)
	}
	id, err := restoreID(r)
	if err != nil {
		return api.Restored{}, err
	}
	running, end := b.restores.begin(id)
	defer end()
	data, err := io.ReadAll(io.TeeReader(body, running))
	if err != nil {
		return api.Restored{}, badBody(err)
	}
	restored, err := b.Tables.RestoreSnapshot(b.Changing(ctx, r.RemoteAddr, restoringProgram(r, id)), data)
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
