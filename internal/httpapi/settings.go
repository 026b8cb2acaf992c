package httpapi

import (
	"context"

	"namesrv/admin/api"
	"namesrv/internal/settings"
)

// Settings returns the settings of this peer, with a note on each change that the next start would undo.
func (v *tablesService) Settings(ctx context.Context) ([]api.Setting, error) {
	list, err := v.Service.Settings(ctx)
	atStart := v.cfg.Settings.Shown()
	for i := range list {
		s := &list[i]
		if s.Shared || s.Next == atStart[s.Name] {
			continue
		}
		if flag := v.cfg.ByFlag[s.Name]; flag != "" {
			s.Note = "the server was started with " + flag + ", which takes precedence: change that flag"
		} else if v.cfg.ConfigFile == "" {
			s.Note = "the server was started without -c, so it will not load saved settings: start it with -c " + v.cfg.Settings.Text(settings.ConfigStorePath)
		}
	}
	return list, err
}
