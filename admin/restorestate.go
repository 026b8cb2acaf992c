package admin

import (
	"context"
	"crypto/rand"
	"net/http"
	"strings"
	"sync"
)

const maxRestoreID = 64 // in bytes

// RestoreState describes the restores that one peer has received since its start. It is not replicated.
type RestoreState struct {
	Restored string `json:"restored"` // ID of the last restore that succeeded; "" if there is none
	Running  string `json:"running"`  // ID of the latest restore if it still runs or its outcome is unknown; otherwise ""
	Bytes    int    `json:"bytes"`    // size of the backup of Running
}

// restoreTracker keeps the RestoreState of this peer.
type restoreTracker struct {
	mu    sync.Mutex // guards state
	state RestoreState
}

func (t *restoreTracker) begin(id string, size int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.state.Running, t.state.Bytes = id, size
}

// end stores the result of a restore. After a timeout, the restore can still take effect, and therefore stays running.
func (t *restoreTracker) end(id string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		t.state.Restored = id
	} else if kind := asError(err).Kind; kind == KindTimeout || kind == KindInternal {
		return
	}
	if t.state.Running == id {
		t.state.Running, t.state.Bytes = "", 0
	}
}

func (h *handler) restoreState(*http.Request) (any, error) {
	h.restores.mu.Lock()
	defer h.restores.mu.Unlock()
	return h.restores.state, nil
}

// restoreID returns the ID that the caller has given to a restore, or a random one.
func restoreID(r *http.Request) (string, error) {
	id := r.URL.Query().Get("id")
	switch {
	case id == "":
		return rand.Text(), nil
	case len(id) > maxRestoreID || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }):
		return "", failure(KindBadRequest, "the id of a restore has at most %d visible ASCII characters", maxRestoreID)
	}
	return id, nil
}

// RestoreState returns the state of the restores that the peer has received since its start.
func (c *Client) RestoreState(ctx context.Context) (RestoreState, error) {
	return get[RestoreState](ctx, c, "snapshot", "restore")
}
