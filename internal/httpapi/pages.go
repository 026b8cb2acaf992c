package httpapi

import (
	"context"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/web"
)

// pageSource implements web.Source, which gives the web pages read access to this peer.
type pageSource struct {
	*clusterService
	*tablesService
}

func (v *pageSource) State() *fsm.State { return v.tables.Overlay.State() }

// NewEvents includes the changes that this peer has seen alone, so that the history explains the result of State.
func (v *pageSource) NewEvents(f api.EventFilter) api.Events {
	f.Unstored = true
	return v.tablesService.NewEvents(f)
}

func (v *pageSource) KV(ctx context.Context) (*fsm.State, error) {
	_, _, err := v.GetKV(ctx, "", "") // returns an error if KV entries may be stale
	return v.tables.State(), Translate(err)
}

// maxCheckAge is how old the latest check for problems can be when somebody opens a web page. If it is older, the peer
// begins another check.
const maxCheckAge = 2 * time.Second

func (v *clusterService) Check(ctx context.Context) *web.Diagnosis {
	if last := v.peer.Doctor.Latest(maxCheckAge); last != nil && len(last.Peers) > 0 { // a bootstrap can end at any moment
		return last
	}
	_, _ = v.peer.Doctor.Check(ctx) // fails if this peer is not a member yet; the pages say so
	return v.peer.Doctor.Latest(maxCheckAge)
}

// checkWait is how long a page waits for a new check. A peer that hangs delays a check for longer, and the page then
// shows the previous result with its age.
const checkWait = time.Second

func (v *pageSource) Check(ctx context.Context) *web.Diagnosis {
	if last := v.peer.Doctor.Latest(time.Hour); last == nil || len(last.Peers) == 0 {
		return v.clusterService.Check(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	return v.peer.Doctor.Recent(ctx, maxCheckAge)
}

func (v *pageSource) Settings(ctx context.Context) ([]api.Setting, error) {
	list, err := v.tablesService.Settings(ctx)
	return list, Translate(err)
}

func (v *pageSource) Views(ctx context.Context) ([]api.View, error) {
	list, err := viewService{v.peer}.List(ctx)
	return list, Translate(err)
}
