package httpapi

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/settings"
)

// settings returns the settings of this peer, with a note on each change that the next start would undo.
func (p *Peer) settings(ctx context.Context) ([]api.Setting, error) {
	list, err := p.Service.Settings(ctx)
	atStart := p.Config.Settings.Shown()
	for i := range list {
		s := &list[i]
		if s.Shared || s.Next == atStart[s.Name] {
			continue
		}
		if flag := p.Config.ByFlag[s.Name]; flag != "" {
			s.Note = "the server was started with " + flag + ", which takes precedence: change that flag"
		} else if p.Config.ConfigFile == "" {
			s.Note = "the server was started without -c, so it will not load saved settings: start it with -c " + p.Config.Settings.Text(settings.ConfigStorePath)
		}
	}
	return list, err
}

func (h *handler) setSettings(r *http.Request) (any, error) {
	var changes map[string]string
	if err := decode(r, &changes); err != nil {
		return nil, err
	}
	if len(changes) == 0 {
		return nil, failure(api.KindBadRequest, "the request body contains no settings")
	}
	addAuditFields(r, "settings", strings.Join(slices.Sorted(maps.Keys(changes)), ","))
	return nil, h.Peer.Service.SetSettings(r.Context(), changes)
}
