package backend

import (
	"context"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/settings"
	"namesrv/web"
)

// pageView implements web.Source, which gives the web pages read access to this peer.
type pageView struct {
	*clusterView
	*tablesView
}

func (v *pageView) State() *fsm.State { return v.tables.Copy.State() }

// NewEvents includes the changes that this peer has seen alone, so that the history explains the result of State.
func (v *pageView) NewEvents(f api.EventFilter) api.Events {
	f.Unstored = true
	return v.tablesView.NewEvents(f)
}

func (v *pageView) KV(ctx context.Context) (*fsm.State, error) {
	_, _, err := v.GetKV(ctx, "", "") // returns an error if KV entries may be outdated
	return v.tables.State(), Translate(err)
}

// maxCheckAge is how old the latest check for problems can be when somebody opens a web page. If it is older, the peer
// begins another check.
const maxCheckAge = 2 * time.Second

func (v *clusterView) Check(ctx context.Context) *web.Check {
	if last := v.peer.Doctor.Latest(maxCheckAge); last != nil && len(last.Peers) > 0 { // a bootstrap can end at any moment
		return last
	}
	_, _ = v.peer.Doctor.Check(ctx) // fails if this peer is not a member yet; the pages say so
	return v.peer.Doctor.Latest(maxCheckAge)
}

func (v *pageView) Settings(ctx context.Context) ([]settings.Setting, error) {
	list, err := v.tablesView.Settings(ctx)
	return list, Translate(err)
}

func (v *pageView) Views(ctx context.Context) ([]api.View, error) {
	list, err := addressViews{v.peer}.List(ctx)
	return list, Translate(err)
}
