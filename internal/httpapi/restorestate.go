package httpapi

import (
	"crypto/rand"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/nameserver/store"
)

// maxRestoreID is the size limit for the ID of a restore, in bytes.
const maxRestoreID = 64

// restoreID returns the ID that the caller has given to a restore, or a new one.
func restoreID(r *http.Request) (string, error) {
	id := r.URL.Query().Get("id")
	switch {
	case id == "":
		return rand.Text(), nil
	case len(id) > maxRestoreID || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }):
		return "", failure(api.KindBadRequest, "the restore ID must be at most %d printable ASCII characters, "+
			"without spaces", maxRestoreID)
	}
	return id, nil
}

// restoringProgram returns the name of the program that the history of changes shows for a restore. The name ends with
// the ID of the restore. Therefore every peer knows the ID, also after a restart, without a new field in the log.
func restoringProgram(r *http.Request, id string) string {
	const maxAgent = 256 // the history cuts long texts, and must not cut the ID
	return history.Cut(r.UserAgent(), maxAgent) + " (restore " + id + ")"
}

// restoreInProgram finds the ID in a result of restoringProgram.
var restoreInProgram = regexp.MustCompile(` \(restore (\S+)\)$`)

// restoreState answers only with a leader, because callers conclude from the response that a restore has had no effect.
func (b *backupServer) restoreState(r *http.Request) (any, error) {
	state := b.restores.newest() // before the history, so that a restore that ends meanwhile is in one of the two
	var stale atomic.Bool
	if err := b.Peer.Service.Update(store.WithUnconfirmed(r.Context(), func() { stale.Store(true) })); err != nil {
		return nil, err
	}
	if stale.Load() {
		return nil, failure(api.KindNoLeader, "no leader: this peer cannot confirm the status of the last restore")
	}
	for _, e := range b.Peer.events(api.EventFilter{Kind: history.Table, Limit: 1}).Events {
		state.Restored = "index-" + strconv.FormatUint(e.Index, 10) // stored events can lack the ID
		if id := restoreInProgram.FindStringSubmatch(e.Program); id != nil {
			state.Restored = id[1]
		}
	}
	return state, nil
}

// runningRestore is a restore that this peer is working on. Its method Write counts the bytes that have arrived.
type runningRestore struct {
	id    string
	bytes atomic.Uint64
}

func (r *runningRestore) Write(p []byte) (int, error) {
	r.bytes.Add(uint64(len(p)))
	return len(p), nil
}

type runningRestores struct {
	mu   sync.Mutex // guards the field below
	list []*runningRestore
}

// begin notes a restore as running until the caller calls end.
func (l *runningRestores) begin(id string) (running *runningRestore, end func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	running = &runningRestore{id: id}
	l.list = append(l.list, running)
	return running, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.list = slices.DeleteFunc(l.list, func(r *runningRestore) bool { return r == running })
	}
}

func (l *runningRestores) newest() api.RestoreState {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.list) == 0 {
		return api.RestoreState{}
	}
	last := l.list[len(l.list)-1]
	return api.RestoreState{Running: last.id, Bytes: last.bytes.Load()}
}
