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
	save     func(context.Context, fsm.SnapshotOrigin, io.Writer) (index uint64, err error) // see nameserver.Service.Save
	restores runningRestores
}

// saveSnapshot answers with a backup in binary form instead of JSON. It sends the backup in parts, because a complete
// one can take hundreds of megabytes of memory.
func (b *backupServer) saveSnapshot(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := extendDeadlines(w, r)
	defer cancel()
	out, status := &partialResponse{ResponseWriter: w}, b.peerStatus()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Namesrv-Cluster", status.Cluster)                            // PUT /v1/snapshot asks for this UUID
	w.Header().Set("Namesrv-Index", strconv.FormatUint(status.AppliedIndex, 10)) // the backup includes at least this log entry
	origin := fsm.SnapshotOrigin{Cluster: status.Cluster, Saved: time.Now().Unix(), Program: status.Version}
	index, err := b.save(ctx, origin, out)
	err = b.Translate(err)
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
	status := b.peerStatus()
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
	if data, err = format1.UpgradeBackup(data, b.Peer.Tables.State().Settings()); err != nil {
		return api.Restored{}, fmt.Errorf("%w: %w", store.ErrRefused, err)
	}
	restored, err := b.Peer.Service.Restore(store.WithClient(ctx, r.RemoteAddr, restoringProgram(r, id)), data)
	return api.Restored{ID: id, Addresses: restored.Addresses, RoutesLeftOut: restored.RoutesLeftOut}, err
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
